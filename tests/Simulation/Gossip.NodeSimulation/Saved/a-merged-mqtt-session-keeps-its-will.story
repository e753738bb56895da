# The device subscribes on both sides of a partition, and vanishes. B then closes its connection to
# merge the sessions, and must publish the will when the device does not return.
seed 1
members A B
feature mqtt
5.000 partition at=A from=B reset for=20
8.000 mqtt.visit device=1 at=A for=2
11.000 mqtt.publish device=2 at=B name=0 n=2 qos=1
14.000 mqtt.visit device=1 at=B will=0 n=1 qos=1 for=5 end=silent
90.000 mqtt.visit device=2 at=B for=1
