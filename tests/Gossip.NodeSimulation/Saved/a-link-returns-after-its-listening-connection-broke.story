# A loses packets before it notices anything.
seed 1
members A B
feature seats link routes=none
feature messages
4 listener-loss at=A silent for=0
4.1 messages.publish at=B n=1 acks=1
