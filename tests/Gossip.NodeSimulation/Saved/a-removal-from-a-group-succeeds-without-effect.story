# A restarts while C is cut off, and meets only B. RemoveFromGroupAsync then succeeds at A for a
# connection of C, which stays in the group and gets its messages. Roster.HasLost is false once a
# new instance has met any other, so A takes the connection for one that does not exist.
seed 2
members A B C
feature signalr
expect signalr.not-in-group after=partition
5.000 stop at=A for=3
7.000 partition at=C from=A,B reset for=30
28.000 signalr.leave at=A user=ann on=C group=red
30.000 signalr.send at=C group=red
