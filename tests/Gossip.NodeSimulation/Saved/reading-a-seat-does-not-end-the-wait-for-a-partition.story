# A reads two vacant seats, whose nodes then say goodbye. An unreachable instance takes one of them.
seed 1
members A B
feature seats
feature delays
2 scale-up at=A kill for=11
3 delays.schedule at=B id=i1 n=1 delay=20
10 partition at=A from=B reset for=90
10 kill at=B for=90
15 scale-up at=B for=80
