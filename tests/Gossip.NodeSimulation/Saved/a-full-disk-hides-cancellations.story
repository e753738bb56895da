# B cannot store the cancellations while its disk is full, and keeps trying to publish the messages
# that are due. When the disk has room, B does not first compare its schedules with those of A.
# Its next attempt races with the cancellations, so the messages are due at different times.
seed 1
members A B
feature delays
expect delays.canceled-published.after-full-disk after=full-disk
5.000 delays.schedule at=B key=k1 n=1 delay=21 acks=1
5.000 delays.schedule at=B key=k2 n=2 delay=22 acks=1
5.000 delays.schedule at=B key=k3 n=3 delay=23 acks=1
5.000 delays.schedule at=B key=k4 n=4 delay=24 acks=1
5.000 delays.schedule at=B key=k5 n=5 delay=25 acks=1
10.000 full-disk at=B for=30
12.000 delays.cancel at=A key=k1
12.000 delays.cancel at=A key=k2
12.000 delays.cancel at=A key=k3
12.000 delays.cancel at=A key=k4
12.000 delays.cancel at=A key=k5
