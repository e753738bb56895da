# A publishes while it is cut off, and again when it is back. On the slow link, the push of the
# second message overtakes the first, and then the disk of A is lost. B reports the gap, and
# delivers the second message when an operator skips the first.
seed 1
members A B
feature messages
3.000 partition at=A from=B reset for=10
5.000 messages.publish at=A n=1
12.000 delay at=A by=0.3 for=20
16.400 messages.publish at=A n=2
16.750 replace at=A for=5
