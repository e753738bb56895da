# B starts again while A is still shutting down, and gets A's goodbye before it knows A's clock.
# A's earlier messages have not expired, so B closes no connection.
seed 2
members A B
feature requests responders=1
feature signalr
2.000 signalr.send at=A
4.000 signalr.send at=A
8.000 requests.ask at=B takes=10 timeout=20
9.000 stop at=A,B for=0.1
