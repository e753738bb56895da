# A and B restart while C is cut off, so neither has met it. RemoveFromGroupAsync still must not
# succeed for a connection of C, because nobody has answered at its bootstrap address.
seed 2
members A B C
feature signalr
5.000 stop at=A,B for=3
7.000 partition at=C from=A,B reset for=30
28.000 signalr.leave at=A user=ann on=C group=red
30.000 signalr.send at=C group=red
