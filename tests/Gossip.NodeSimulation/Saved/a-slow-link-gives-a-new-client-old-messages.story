# A new SignalR client may get the messages of the half second before it connected. If a link has
# been slow since two instances met, it gets older ones, because SenderClock takes the delay of the
# fastest message for a difference of the clocks. The client below returns after one second.
# Clients of an instance that has just started also get messages that are too old, especially if
# the sender was suspended.
seed 2
members A B
feature signalr
expect signalr.too-old after=delay,suspend,stop,kill,replace,backup,image,clone
0.000 delay at=A by=1 for=40
34.000 signalr.reconnect user=ann on=B
34.200 signalr.send at=A
