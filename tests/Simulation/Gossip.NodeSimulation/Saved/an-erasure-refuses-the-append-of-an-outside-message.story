# B appends a message of C just after A's erasure has revised the topic. The partition keeps A from
# telling it, so its append is refused. B must load the topic again, and still store that message.
seed 1
members A B C
feature seats
feature disk-members
feature one-store
5 one-store.publish at=A n=1
6 one-store.publish at=A n=2
7 one-store.publish at=A n=3
9.9 partition at=A from=B,C for=4
10 one-store.erase at=A n=1
10.05 one-store.publish at=C n=4
11.3 one-store.erase at=A n=2
11.35 one-store.publish at=C n=5
12.6 one-store.erase at=A n=3
12.65 one-store.publish at=C n=6
