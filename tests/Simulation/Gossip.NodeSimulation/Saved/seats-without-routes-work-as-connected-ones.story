# No fault excuses anything here, although the instances reach only their database.
seed 1
members A B
feature seats link routes=blocked
feature messages
feature recurring
6 messages.publish at=A n=1 acks=1
7 messages.publish at=B n=2
