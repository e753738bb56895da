# After the rollback, the clock of A is 80 seconds behind. In its old log, the new entry would seem to
# be older than those that the cursor has passed, and B would seem to be only behind the reader.
seed 1
members A B
feature messages
2.000 messages.publish at=A n=1
4.000 image at=A,B for=100
100.000 messages.publish at=A n=2
101.000 messages.publish at=A n=3
110.000 stop at=A for=5
112.000 clock at=A by=-80 for=30
113.000 messages.move-cursor at=B
125.000 messages.publish at=A n=4
# A restarts alone and begins a new log, so no later entry reveals the rollback.
150.000 partition at=A from=B reset for=20
151.000 kill at=A for=1
160.000 messages.publish at=A n=5
