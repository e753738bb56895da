# The only peer of the hub is a site, so the cache must not warn that it hears no other instance.
seed 1
members A
sites S
feature cache
feature fleet
70.000 cache.read at=A
