# B is killed before it has caught up for the first time, and its peers delete a message meanwhile.
seed 1
members A B C
feature retention
0.000 partition at=B from=A,C for=10
6.000 kill at=B for=60
20.000 retention.publish at=A n=1
60.000 retention.publish at=A n=2
