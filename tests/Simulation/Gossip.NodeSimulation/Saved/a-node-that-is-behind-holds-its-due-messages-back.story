# The disk of A is so slow that it cannot store a cancellation before the message is due. A reports
# that it is behind in the schedules, and does not publish the message.
seed 1
members A B
feature delays
3.000 delays.schedule at=A id=i1 n=1 delay=22
6.000 slow-disk at=A by=40 for=55
6.500 delays.cancel at=B id=i1
