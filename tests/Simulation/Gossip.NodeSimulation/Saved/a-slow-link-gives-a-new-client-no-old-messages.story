# A new SignalR client may get the messages of the half second before it connected. A link's delay
# does not add to that time. The client below returns after one second, and the partition holds
# back a message until then that is 0.7 seconds older.
seed 2
members A B
feature signalr
0.000 delay at=A by=0.3 for=40
34.000 signalr.reconnect user=ann on=B
34.200 partition at=A from=B for=1
34.300 signalr.send at=A
