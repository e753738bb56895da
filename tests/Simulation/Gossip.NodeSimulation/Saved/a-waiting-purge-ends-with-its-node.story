# The purge waits for a new list of seats, and must end when its node stops.
seed 270
members A
feature seats link routes=none
feature one-store
feature messages
8.606 pause at=A for=35.687
24.485 one-store.purge at=A force
28.138 stop at=A for=18.056
