# Only A's seat has the subscription and its message.
seed 1
members A B
feature seats
feature mqtt
4 partition at=A from=B reset for=60
20 mqtt.visit device=1 at=A for=5
28 mqtt.publish device=2 at=A name=0 n=1
35 mqtt.visit device=1 at=B for=20
