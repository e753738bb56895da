# B cannot store the cancellations while its disk is full. When the disk has room again, B
# publishes what is due before the topic of the schedules has restarted and fetched them from A.
seed 1
members A B
feature delays
expect delays.canceled-published.after-full-disk after=full-disk
5.000 delays.schedule at=B key=k1 n=1 delay=35.01 acks=1
10.000 full-disk at=B for=30
12.000 delays.cancel at=A key=k1
