# A is cut off, and sees its clock jump back. It computes a due time from the time that it had before,
# so the message is not early after a restart with the right time.
seed 1
members A B
feature delays
5.000 partition at=A from=B reset for=20
10.000 clock at=A by=-7200 for=12
15.000 delays.schedule at=A n=1 delay=3600
20.000 stop at=A for=10
