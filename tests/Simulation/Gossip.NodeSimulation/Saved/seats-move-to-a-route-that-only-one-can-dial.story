# Akka.Remote at B first tries to answer on a connection of its own, which A refuses.
seed 11
members A B
feature seats link routes=from-first
feature messages
4 partition at=B from=A reset for=8
