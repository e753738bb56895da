# Two applications create one group during a partition, and each handles the messages of its side.
# The owner must get all of them. A group that is renamed waits, also after a kill.
seed 1
members A B C
feature messages
3 partition at=A from=B,C for=40
5 messages.contest at=A
20 messages.publish at=A n=1
20 messages.publish at=B n=2
21 messages.publish at=B n=3
21 messages.publish at=C n=4
22 messages.publish at=C n=5
30 messages.rename at=A
35 kill at=A for=2
60 messages.publish at=C n=6
