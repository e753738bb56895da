# A cannot write heartbeats for longer than the node timeout, but stays connected to B.
seed 1
members A B
feature seats
feature mqtt
3 mqtt.visit device=1 at=A for=80 will=0 n=1
10 database-cut at=A for=55
