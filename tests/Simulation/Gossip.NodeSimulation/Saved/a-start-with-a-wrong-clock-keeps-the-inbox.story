# A starts with a clock that is 30 days ahead. It deletes no record of the shared inbox before B
# and C have outvoted that clock, so a repeated message is still recognized.
seed 1
members A B C
feature outbox
5.000 outbox.publish at=B n=1
10.000 clock at=A by=2592000 at-start for=20
20.000 stop at=B for=1
