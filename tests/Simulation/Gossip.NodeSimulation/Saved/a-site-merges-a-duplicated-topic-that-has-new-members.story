# S has only the second common topic of an emptied hub. While it is offline, the hub returns to the
# first, and adds U there.
seed 1
members A
sites S T U
feature fleet
2.000 fleet.publish at=A to=common n=1
8.000 stop at=T for=32
10.000 replace at=S for=4
10.000 replace at=A for=5
10.000 replace at=U for=40
16.000 remove-site at=S for=3
22.000 remove-site at=T for=2
35.000 stop at=S for=35
52.000 remove-site at=U for=1
