# A restarts during a partition, removes a key and crashes. B has never heard that run, and drops
# its entries when the number of A's next run shows the gap.
seed 2
members A B
feature cache
3.000 cache.set key=a1 at=B
5.000 stop at=A for=3
7.000 partition at=A from=B for=10
12.000 cache.remove key=a1 at=A
13.000 kill at=A for=1
