# A publishes a row while it is outvoted and cut off, and another relay repeats it with the same
# message id. Both entries have the time of the majority, so readers get only one.
seed 1
members A B C
feature outbox acks
5.000 clock at=A by=-2592000 for=50
15.000 partition at=A from=B,C for=20
16.000 outbox.publish at=A n=1
