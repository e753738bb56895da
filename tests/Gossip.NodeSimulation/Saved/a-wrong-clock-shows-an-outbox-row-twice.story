# A publishes a row while it is cut off, and another relay repeats it with the same message id.
# Readers get both copies, because the window of message ids follows A's raw clock, although A is
# outvoted and knows the right time.
seed 1
members A B C
feature outbox acks
expect outbox.duplicate after=clock
5.000 clock at=A by=-2592000 for=50
15.000 partition at=A from=B,C for=20
16.000 outbox.publish at=A n=1
