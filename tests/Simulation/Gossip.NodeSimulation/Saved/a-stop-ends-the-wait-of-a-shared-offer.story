# A keeps offering B a message that only B's absent worker may read. B stops while its answer waits.
seed 1
members A B
feature mqtt passwords
2 mqtt.visit device=100 at=A for=30
2 mqtt.visit device=101 at=B for=3
8 mqtt.publish device=1 at=A name=0 n=1
12.2 stop at=B for=2
