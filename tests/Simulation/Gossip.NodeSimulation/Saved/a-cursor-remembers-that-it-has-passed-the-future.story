# The cursor passes entries that are dated two minutes ahead. After the rollback, A writes one entry
# with an earlier time. The reader stays at C, which gets it only when those dates have passed.
seed 1
members A B C
feature messages
10.000 partition at=C from=A,B reset for=170
11.000 messages.publish at=A n=1
12.000 messages.move-cursor at=A
14.000 image at=A,B for=20
15.000 partition at=A from=B reset for=25
16.000 clock at=A by=120 for=10
18.000 messages.publish at=A n=2
19.000 messages.publish at=A n=3
20.000 messages.publish at=A n=4
22.000 messages.move-cursor at=C
50.000 messages.publish at=A n=5
# A restarts alone and begins a new log, so no later entry reveals the rollback.
60.000 partition at=A from=B reset for=20
61.000 kill at=A for=1
70.000 messages.publish at=A n=6
