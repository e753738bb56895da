# B's only worker may not read the message, and reconnects while B offers it to A.
seed 1
members A B
feature seats
feature mqtt acks=local passwords
2 mqtt.visit device=100 at=B for=30
2 mqtt.visit device=101 at=A for=30
8 mqtt.publish device=1 at=B name=0 n=1
8.012 mqtt.visit device=100 at=B for=5
9 mqtt.publish device=1 at=B name=0 n=2
9.015 mqtt.visit device=100 at=B for=5
10 mqtt.publish device=1 at=B name=0 n=3
10.018 mqtt.visit device=100 at=B for=5
11 mqtt.publish device=1 at=B name=0 n=4
11.021 mqtt.visit device=100 at=B for=5
12 mqtt.publish device=1 at=B name=0 n=5
12.024 mqtt.visit device=100 at=B for=5
13 mqtt.publish device=1 at=B name=0 n=6
13.027 mqtt.visit device=100 at=B for=5
