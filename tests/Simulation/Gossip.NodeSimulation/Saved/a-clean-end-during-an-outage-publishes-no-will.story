# The listener cannot store the end of the connection, and settles its record after the outage.
seed 1
members A B
feature seats
feature mqtt
3 mqtt.visit device=1 at=A for=12 will=0 n=1
10 database-restart at=A for=10
