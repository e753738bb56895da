# A knows that its clock is 30 days ahead. After a restart without its member, it is still in doubt,
# and does not publish B's message.
seed 1
members A B
feature delays
5.000 delays.schedule at=B n=1 delay=864000 acks=1
10.000 clock at=A by=2592000 for=100
25.000 partition at=A from=B reset for=90
30.000 stop at=A for=1
