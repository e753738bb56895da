# The removal of a tag covers what was written before the call, however late it arrives.
seed 2
members A B
feature cache shared
2.000 delay at=A by=1 for=3
3.000 cache.remove-tag tag=a at=A
3.200 cache.set key=a1 at=A
7.000 cache.read at=B
