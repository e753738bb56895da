# B cannot reach A from its start until the message of A has expired.
seed 1
members A B
feature memory
5.000 partition at=B from=A reset for=90
6.000 kill at=B for=1
15.000 memory.publish at=A n=1
