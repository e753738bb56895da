# A starts with a clock that is 30 days ahead. Before B and C have outvoted that clock, it deletes
# the records of the shared inbox as too old. A repeated message is then handled again.
seed 1
members A B C
feature outbox
expect outbox.handled-twice after=clock
5.000 outbox.publish at=B n=1
10.000 clock at=A by=2592000 at-start for=20
20.000 stop at=B for=1
