# Billing is deployed, and scales to zero. The shop restarts meanwhile, and has a message due.
seed 1
members A
feature seats
feature delays
feature services instances=1
3 services.order at=A n=1 partition=x
8 services.roll
14 services.invoice n=2 partition=x
15 services.scale-to-zero for=22
17 stop at=A for=0
22 services.order at=A n=3 partition=x
24 delays.schedule at=A id=i1 n=1 delay=3
