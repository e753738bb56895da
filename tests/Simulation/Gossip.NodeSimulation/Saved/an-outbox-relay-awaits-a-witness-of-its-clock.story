# A starts with a clock that is two hours ahead. Its relay polls before B and C have outvoted that
# clock, but does not publish the delayed row of B.
seed 1
members A B C
feature outbox
5.000 outbox.publish at=B n=1 delay=3600
10.000 clock at=A by=7200 at-start for=20
