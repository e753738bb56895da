# A reads and deletes the seat of C, whose node then says goodbye. B is still only unreachable.
seed 1
members A B
feature seats
feature delays
2 scale-up at=A for=3
3 delays.schedule at=B id=i1 n=1 delay=28
10 partition at=A from=B reset for=90
11 stop at=A for=1
13 scale-up at=A for=3
18 next-day at=A for=1
