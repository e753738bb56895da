# Both sides of a partition accept messages. A node that is killed keeps what it has acknowledged.
seed 1
members A B C
feature messages
5.000 messages.publish at=A n=1 acks=2
6.000 partition at=A from=B,C for=30
7.000 messages.publish at=A n=2 id
7.000 messages.publish at=B n=3 fails=1
8.000 kill at=A for=5
20.000 messages.publish at=C n=2 id
