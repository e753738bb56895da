# The restore loses the seat of the added instance. Its readers find that before its writer does,
# and must get an error of the store instead of a failed assertion.
seed 1
members A
feature seats
feature messages
5 database-restore at=A for=10
6 scale-up at=A for=30
17.001 messages.read at=A
17.002 messages.read at=A
17.003 messages.read at=A
17.004 messages.read at=A
17.005 messages.read at=A
