# A starts with a clock that is two hours ahead. Its relay polls before B and C have outvoted that
# clock, and so publishes the delayed row of B an hour early.
seed 1
members A B C
feature outbox
expect outbox.early-after-start after=clock
5.000 outbox.publish at=B n=1 delay=3600
10.000 clock at=A by=7200 at-start for=20
