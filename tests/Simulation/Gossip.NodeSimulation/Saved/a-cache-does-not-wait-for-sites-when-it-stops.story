# The hub stops while its sites are connected. They never take the changes of its cache, so it must
# neither wait for them nor warn.
seed 1
members A
sites S T U
feature cache
feature fleet
52.000 cache.set key=a2 at=A
