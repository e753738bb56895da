# C starts with a clock that is 30 days behind, and is outvoted. The correction is no time in which
# its first SignalR messages have aged, so no client is disconnected.
seed 1
members A B C
feature signalr
5.000 clock at=C by=-2592000 at-start for=20
