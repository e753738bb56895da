# The device subscribes at each of three isolated nodes, and only its first subscription is owed the
# first message. A returns after the others were merged.
seed 1
members A B C
feature mqtt
5.000 partition at=A from=B,C reset for=50
5.000 partition at=B from=C reset for=30
7.000 mqtt.visit device=1 at=A for=1
10.000 mqtt.publish device=2 at=B name=0 n=1 qos=1
13.000 mqtt.visit device=1 at=B for=1
17.000 mqtt.publish device=3 at=C name=1 n=2 qos=1
20.000 mqtt.visit device=1 at=C for=1
45.000 mqtt.visit device=1 at=C for=1
