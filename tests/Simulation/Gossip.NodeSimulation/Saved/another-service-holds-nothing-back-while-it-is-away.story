# Billing is deployed, scales to zero, and later loses a machine for good. While it is away, the shop
# has a message due and starts an instance in a new seat.
seed 1
members A
feature seats
feature delays
feature services instances=1
3 services.order at=A n=1 partition=x
8 services.roll
14 services.invoice n=2 partition=x
15 services.scale-to-zero for=22
16 delays.schedule at=A id=i1 n=1 delay=3
20 scale-up at=A for=15
22 services.order at=A n=3 partition=x
40 services.kill power for=0
