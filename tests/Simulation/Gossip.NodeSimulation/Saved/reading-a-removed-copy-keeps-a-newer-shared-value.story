# The removal of a tag covers only earlier writes. B still has a copy that one has covered, and
# reads it with TryGet before it hears of A's new value. That value stays in the distributed cache.
seed 2
members A B
feature cache shared
2.000 cache.set key=a1 at=A
3.000 cache.read at=B
4.000 cache.remove-tag tag=a at=A
5.000 delay at=A by=1 for=3
6.000 cache.set key=a1 at=A
6.200 cache.read at=B
