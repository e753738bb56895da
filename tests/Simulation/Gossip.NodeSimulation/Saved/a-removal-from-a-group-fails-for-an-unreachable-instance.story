# A restarts while C is cut off, and meets only B. RemoveFromGroupAsync must not succeed at A for a
# connection of C, which stays in the group. B tells A that C may have the connection.
seed 2
members A B C
feature signalr
5.000 stop at=A for=3
7.000 partition at=C from=A,B reset for=30
28.000 signalr.leave at=A user=ann on=C group=red
30.000 signalr.send at=C group=red
