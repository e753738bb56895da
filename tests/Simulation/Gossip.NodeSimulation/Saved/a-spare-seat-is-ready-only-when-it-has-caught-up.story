# The second added instance takes the seat that the first one has left long before.
seed 1
members A B
feature seats
feature messages
2 scale-up at=A for=20
30 messages.publish at=B n=1
100 scale-up at=A for=10
