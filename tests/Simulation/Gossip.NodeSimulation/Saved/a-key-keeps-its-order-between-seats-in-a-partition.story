# The calls alternate between instances without a link. B's clock is behind for the last write.
seed 1
members A B
feature seats
feature latest
feature messages
4 partition at=A from=B reset for=40
20 messages.publish at=A n=1 partition=x
21 messages.publish at=B n=2 partition=x
22 messages.publish at=A n=3 partition=x
23 clock at=B by=-5 for=10
24 latest.put at=A key=a n=1
25 latest.put at=B key=a n=2
