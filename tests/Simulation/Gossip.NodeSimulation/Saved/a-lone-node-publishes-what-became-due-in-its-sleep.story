# A sleeps through the end of a delay. It does not take that for a jump of its clock, and publishes
# the message when it wakes.
seed 1
members A
feature delays
5.000 delays.schedule at=A n=1 delay=60
10.000 suspend at=A for=300
