# A starts with a clock that is 30 days behind, and handles a message before it has met B or C. Its
# record must not be dated so early that they delete it, and then handle the message again.
seed 1
members A B C
feature outbox
5.000 outbox.publish at=B n=1
9.000 partition at=A from=B,C for=12
10.000 clock at=A by=-2592000 at-start for=20
14.000 outbox.publish at=A n=2
40.000 stop at=B for=1
