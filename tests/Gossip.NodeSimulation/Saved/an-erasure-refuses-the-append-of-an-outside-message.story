# B appends a message of C just after A's erasure has revised the topic. B must load the topic
# again, and still store that message.
seed 1
members A B C
feature seats
feature disk-members
feature one-store
5 one-store.publish at=A n=1
6 one-store.publish at=A n=2
7 one-store.publish at=A n=3
10 one-store.erase at=A n=1
10 one-store.publish at=C n=4
12 one-store.erase at=A n=2
12.005 one-store.publish at=C n=5
14 one-store.erase at=A n=3
14.02 one-store.publish at=C n=6
