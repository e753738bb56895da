# B cannot store a cancellation while its disk is full. When the disk has room again, B compares
# with A before it publishes what is due.
seed 1
members A B
feature delays
5.000 delays.schedule at=B key=k1 n=1 delay=35.01 acks=1
10.000 full-disk at=B for=30
12.000 delays.cancel at=A key=k1
