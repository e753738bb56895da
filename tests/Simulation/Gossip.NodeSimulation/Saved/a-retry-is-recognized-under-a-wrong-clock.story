# The window of message ids follows the time that the node trusts.
seed 1
members A B C
feature messages
feature retention
2.000 messages.publish at=A n=1 id
2.000 retention.publish at=A n=1 id
3.000 clock at=A by=2592000 for=12
12.000 messages.publish at=A n=1 id
12.000 retention.publish at=A n=1 id
