# A restarts and sends while B's machine sleeps. B's time includes the sleep, so it knows that
# those messages are newer than its connections, and delivers them.
seed 2
members A B
feature signalr
4.000 suspend at=B for=20
5.000 kill at=A for=1
8.000 signalr.send at=A
