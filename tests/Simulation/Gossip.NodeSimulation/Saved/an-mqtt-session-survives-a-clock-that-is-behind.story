# A device visits a node that is cut off, and whose clock has jumped back by 30 days. The node dates
# the end of the connection by the time that it had before, so the session and its messages remain.
seed 1
members A B C
feature mqtt
8.000 mqtt.visit device=1 at=B for=2
12.000 partition at=A from=B,C reset for=20
15.000 clock at=A by=-2592000 for=15
20.000 mqtt.visit device=1 at=A for=5
27.000 mqtt.publish device=2 at=B name=0 n=1
