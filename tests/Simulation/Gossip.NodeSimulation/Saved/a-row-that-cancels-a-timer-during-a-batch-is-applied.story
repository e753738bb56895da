# Middleware repeats each run after its save. The relay has read only the first cancellation when it
# finds the second one, which it must not delete before it has stopped the second timer.
seed 1
members A B
feature handlers
5 handlers.handle at=A n=1 delay=20 set=k1 db-cancel=k1 save fail vary after=retry
6 handlers.handle at=B n=2 delay=20 set=k2 db-cancel=k2 save fail vary after=retry
7 handlers.handle at=A n=3 delay=20 set=k3 db-cancel=k3 save fail vary after=retry
8 handlers.handle at=B n=4 delay=20 set=k4 db-cancel=k4 save fail vary after=retry
