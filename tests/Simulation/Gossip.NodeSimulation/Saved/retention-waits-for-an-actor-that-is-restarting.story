# An actor fails just before retention deletes a message that is not in its snapshot yet. Retention
# waits until the actor has replayed that message and saved its state, so the actor is not parked.
seed 1
members A B
feature actors keep=20
4.700 actors.publish at=A n=1
9.900 actors.publish at=A n=2
24.950 actors.publish at=A n=3 fails=1
