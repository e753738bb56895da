# A has lost B without a goodbye, and then deletes its seat. It must not take B's key for that of a
# member with a disk, for which it would hold back the delayed message.
seed 136
members A B
feature seats
feature delays
5 delays.schedule at=B id=i1 n=1 delay=20
8 kill at=B for=80
12 next-day at=A
