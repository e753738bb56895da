# A restarts and sends while B's machine sleeps. B's clients stay connected, but never get those
# messages. B subtracts their age from its monotonic clock, which has omitted the sleep, and so
# takes them for older than its connections.
seed 2
members A B
feature signalr
expect signalr.gap.lost after=suspend
4.000 suspend at=B for=20
5.000 kill at=A for=1
8.000 signalr.send at=A
