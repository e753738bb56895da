# The new instance reads the stored messages before a peer has told it that C is a member.
seed 6
members A B C
feature seats
feature disk-members
feature messages
8.000 partition at=C from=A,B for=3
9.000 messages.publish at=A n=1 id
9.000 messages.publish at=C n=1 id
29.000 pause at=C for=8
30.000 scale-up at=A for=10
