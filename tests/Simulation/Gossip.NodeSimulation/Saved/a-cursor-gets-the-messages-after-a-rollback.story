# Nodes that are rolled back together confirm each other's logs, and use their slots again. A cursor
# from before the rollback knows its branch, so its reader gets the new messages in those slots.
seed 1
members A B
feature messages
feature retention
2.000 messages.publish at=A n=1
2.000 retention.publish at=A n=1
4.000 image at=A,B for=4
6.000 messages.publish at=A n=2
6.000 retention.publish at=A n=2
12.000 messages.publish at=A n=3
12.000 retention.publish at=A n=3
