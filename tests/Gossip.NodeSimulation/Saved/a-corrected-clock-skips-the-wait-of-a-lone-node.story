# B's clock is corrected just as B loses its only member. It then publishes its own schedule without
# the wait of 15 seconds that the manual promises for a node that is alone.
expect delays.no-wait-alone after=clock
seed 59
members A B
feature delays
6.233 clock at=B by=2592000 for=1.386
14.181 clock at=B by=-7200 at-start for=89.461
18.244 delays.schedule at=B id=i4 n=4 delay=89.76
18.877 delays.schedule at=B id=i4 n=4 delay=89.76
95.666 suspend at=A for=16.111
