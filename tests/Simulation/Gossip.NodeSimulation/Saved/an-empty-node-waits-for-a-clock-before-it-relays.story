# A is replaced by an empty node whose clock is two hours ahead. It remembers no member, but still
# waits for the clock of one, and so does not publish the delayed row of B early.
seed 1
members A B C
feature outbox
5.000 outbox.publish at=B n=1 delay=3600
10.000 clock at=A by=7200 at-start for=40
15.000 replace at=A for=1
