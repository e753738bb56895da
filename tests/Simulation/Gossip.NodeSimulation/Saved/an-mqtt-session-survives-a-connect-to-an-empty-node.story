# A device connects to an empty node that is alone, and gives up before it gets an answer. When the
# other node is back, the device still has its subscription and gets the waiting message.
seed 95
members A B
feature mqtt acks=always
3.000 mqtt.visit device=2 at=A v5 for=2
8.000 mqtt.publish device=1 at=A name=0 n=1
13.000 kill at=A for=40
13.000 replace at=B for=19
46.461 mqtt.visit device=2 at=B v5 for=1.653 end=broken
