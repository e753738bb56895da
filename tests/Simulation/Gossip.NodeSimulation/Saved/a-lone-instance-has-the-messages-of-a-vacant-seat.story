# B publishes during a partition and is killed. Only its seat has the message and the cancellation.
seed 1
members A B
feature seats
feature delays
feature messages
3 delays.schedule at=A id=i1 n=1 delay=40
5 partition at=A from=B reset for=100
6 messages.publish at=B n=1
7 delays.cancel at=B id=i1
8 kill at=B for=100
