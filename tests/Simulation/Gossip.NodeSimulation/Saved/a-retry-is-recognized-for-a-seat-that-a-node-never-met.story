# C never connects to the added instance, and gets its message only from the vacant seat.
seed 5
members A B C
feature seats
feature messages
34.673 partition at=A from=C,B for=77.303
49.451 scale-up at=A for=58.179
51.775 messages.publish at=A n=14 id
57.580 messages.publish at=C n=14 id
