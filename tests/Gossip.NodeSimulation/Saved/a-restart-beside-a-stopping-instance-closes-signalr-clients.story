# B starts again while A is still shutting down. B takes A's earlier messages for expired ones, and
# closes the connections of clients that cannot have missed them.
expect signalr.closed-early after=stop,image,clone,replace
seed 2
members A B
feature requests responders=1
feature signalr
2.000 signalr.send at=A
4.000 signalr.send at=A
8.000 requests.ask at=B takes=10 timeout=20
9.000 stop at=A,B for=0.1
