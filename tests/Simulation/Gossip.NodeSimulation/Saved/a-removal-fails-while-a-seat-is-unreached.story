# B and C restart behind a partition. Only the list of seats shows that A may have the connection.
seed 1
members A B C
feature seats
feature signalr
10 partition at=B,C from=A reset for=70
25 kill at=B,C for=1
55 signalr.leave at=B user=ann on=A group=red
65 signalr.send at=A group=red
