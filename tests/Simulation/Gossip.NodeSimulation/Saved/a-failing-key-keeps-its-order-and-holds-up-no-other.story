# The keys x and o are in one bucket. The key x is slow, and then fails while each node is stopped
# or killed, and during a partition.
seed 1
members A B C
feature messages
15 messages.publish at=A n=1 partition=x work=5
15 messages.publish at=A n=2 partition=o
16 messages.publish at=A n=3 partition=x down=90
17 messages.publish at=B n=4 partition=x
22 messages.publish at=B n=5 partition=o
25 stop at=A for=5
32 kill at=B for=15
50 kill at=C for=2
55 messages.publish at=C n=6 partition=x
60 partition at=A from=B,C for=30
62 messages.publish at=A n=7 partition=x
62 messages.publish at=B n=8 partition=x
63 messages.publish at=A n=9 partition=o
