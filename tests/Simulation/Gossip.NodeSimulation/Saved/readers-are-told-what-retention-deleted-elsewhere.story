# B is down for longer than A keeps its messages, so B never receives the second one. Its named
# subscription continues after the gap, and the next message reports it in MissedEntries.
seed 1
members A B C
feature retention
2.000 retention.publish at=A n=1
4.000 stop at=B for=50
6.000 retention.publish at=A n=2
8.000 retention.publish at=A n=3
45.000 retention.publish at=A n=4
