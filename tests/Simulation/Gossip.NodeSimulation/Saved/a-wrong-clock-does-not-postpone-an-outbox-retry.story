# A row fails at A, which is alone and whose clock is two hours ahead. A stores the time of the
# retry by that clock. When all clocks are right again, the row and the later ones with its key
# are published without waiting for that time.
seed 1
members A B
feature outbox acks
5.000 stop at=B for=25
10.000 clock at=A by=7200 at-start for=15
15.000 outbox.publish at=A n=1 partition=x
24.000 stop at=A for=5
40.000 outbox.publish at=B n=2 partition=x
