# A device subscribes on one side of a partition, and a message is acknowledged on the other. The
# device then goes there, finds no session, and subscribes again. It gets the message when the two
# sessions are merged.
seed 1
members A B
feature mqtt
8.000 partition at=A from=B reset for=30
10.000 mqtt.visit device=1 at=A for=6
18.000 mqtt.publish device=2 at=B name=0 n=1
26.000 mqtt.visit device=1 at=B for=6
