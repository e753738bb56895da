# S has only the second common topic of an emptied hub. It is removed from that one, and is added
# again after the hub has returned to the first.
seed 1
members A
sites S T
feature fleet
2.000 fleet.publish at=A to=common n=1
8.000 stop at=T for=32
10.000 replace at=S for=4
10.000 replace at=A for=5
16.000 remove-site at=S for=3
22.000 remove-site at=T for=2
35.000 remove-site at=S offline=30 for=15
