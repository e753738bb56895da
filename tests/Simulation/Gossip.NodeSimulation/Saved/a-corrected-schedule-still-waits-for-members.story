# B's clock is corrected just as B loses its only member. Storing the corrected due time does not
# make the schedule a new one, so B waits for 15 seconds before it publishes the message.
seed 59
members A B
feature delays
6.233 clock at=B by=2592000 for=1.386
14.181 clock at=B by=-7200 at-start for=89.461
18.244 delays.schedule at=B id=i4 n=4 delay=89.76
18.877 delays.schedule at=B id=i4 n=4 delay=89.76
95.666 suspend at=A for=16.111
