# Only B's seat has the cancellation. A publishes its own next message on time while B is paused.
seed 1
members A B
feature seats
feature delays
3 delays.schedule at=A id=i1 n=1 delay=20
5 partition at=A from=B reset for=50
22.5 delays.cancel at=B id=i1
25 delays.schedule at=A id=i2 n=2 delay=3
27 pause at=B for=20
