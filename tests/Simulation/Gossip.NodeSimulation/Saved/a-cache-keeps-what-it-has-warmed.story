# B restarts and warms its cache before its node starts. It keeps those entries, although it has
# missed two earlier changes of A, and loses only the one that A removes afterwards.
seed 1
members A B
feature cache warm
5.000 cache.remove key=a1 at=A
80.000 stop at=B for=10
85.000 cache.remove key=a2 at=A
92.000 cache.remove key=b1 at=A
110.000 cache.read at=B
