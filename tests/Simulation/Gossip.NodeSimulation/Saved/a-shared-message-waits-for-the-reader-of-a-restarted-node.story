# The only worker that may read the name was connected to A, which crashes and restarts at once.
# The messages wait for its session.
seed 1
members A B
feature mqtt passwords
2.000 mqtt.visit device=101 at=A for=30
2.500 mqtt.visit device=100 at=B for=30
3.000 mqtt.visit device=1 at=B for=30
10.000 kill at=A for=0
10.300 mqtt.publish device=1 at=B name=0 n=1
10.700 mqtt.publish device=1 at=B name=0 n=2
11.200 mqtt.publish device=1 at=B name=0 n=3
12.000 mqtt.publish device=1 at=B name=0 n=4
