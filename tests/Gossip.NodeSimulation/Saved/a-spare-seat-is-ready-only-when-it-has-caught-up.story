# The second added instance takes the seat that the first one has left long before.
seed 1
members A B
feature seats
feature messages
2 scale-up at=A for=3
10 messages.publish at=B n=1
60 scale-up at=A for=10
