# The second purge finds nothing left to delete, but the first one is not stored yet.
seed 1
members A B
feature seats
feature one-store
3.000 one-store.queue at=A n=1 work=0.5
3.000 one-store.queue at=B n=2 work=0.5
5.000 slow-disk at=B by=0.2 for=5
6.000 one-store.purge at=B force
6.000 one-store.purge at=B force
