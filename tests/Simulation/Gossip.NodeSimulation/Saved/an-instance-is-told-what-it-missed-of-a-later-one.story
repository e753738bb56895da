# A starts again before B, and cannot reach it until B's message has expired.
seed 1
members A B
feature seats
feature memory keep=15
3 partition at=A from=B reset for=120
5 stop at=A for=1
5 stop at=B for=3
20 memory.publish at=B n=1
