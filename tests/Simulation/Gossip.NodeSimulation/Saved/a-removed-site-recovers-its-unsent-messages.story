# A site publishes while it is offline and removed. When it has been added again, it reports the
# withdrawn message, and the remedy of that problem brings the message to the hub.
seed 1
members A
sites S
feature fleet
5.000 fleet.publish at=S to=site n=1
10.000 remove-site at=S offline=10 for=30
15.000 fleet.publish at=S to=site n=2
