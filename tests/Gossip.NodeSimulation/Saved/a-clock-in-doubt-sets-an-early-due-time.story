# A is cut off, sees its clock jump back, and doubts it. It still computes a due time from that
# clock, and keeps the true end of the delay only in memory. After a restart with the right time,
# the message is published an hour early.
seed 1
members A B
feature delays
expect delays.early.scheduled-in-doubt after=clock
5.000 partition at=A from=B reset for=20
10.000 clock at=A by=-7200 for=12
15.000 delays.schedule at=A n=1 delay=3600
20.000 stop at=A for=10
