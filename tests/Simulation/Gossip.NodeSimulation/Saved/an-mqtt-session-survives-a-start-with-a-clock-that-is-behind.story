# A node restarts alone with a clock that is 30 days behind, and a device makes a session there.
# The node dates the end of the connection no earlier than its last run, so the session remains.
seed 1
members A B
feature mqtt
4.000 mqtt.visit device=2 at=B for=1
8.000 partition at=B from=A reset for=45
9.000 kill at=B for=4
10.000 clock at=B by=-2592000 for=35
35.000 mqtt.visit device=1 at=B for=2
