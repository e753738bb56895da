# Both devices stay connected for longer than the node timeout of each fault.
seed 1
members A B
feature seats
feature mqtt
3 mqtt.visit device=1 at=A for=130 will=0 n=1
3 mqtt.visit device=2 at=B for=130 will=1 n=2
10 database-restart at=A for=45
70 partition at=A from=B reset for=50
