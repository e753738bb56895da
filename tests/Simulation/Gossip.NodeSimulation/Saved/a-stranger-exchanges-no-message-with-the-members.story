# A node of an open network dials the members, also while they are apart and while one restarts.
seed 1
members A B
feature stranger
feature messages
2 messages.publish at=A n=1
4 partition at=A from=B for=6
5 kill at=B for=1
8 messages.publish at=A n=2
