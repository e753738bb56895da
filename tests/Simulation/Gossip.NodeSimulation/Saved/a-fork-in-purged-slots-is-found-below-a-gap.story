# B has purged the whole older branch, which is longer than the new one, so no two headers conflict.
# C has left the topic, and learns of the fork from A when it joins again.
seed 2147
members A B C
feature removal
16.9 removal.publish at=C n=1
17.0 removal.publish at=C n=2
18.2 partition at=A from=C for=16
18.2 partition at=A from=B for=40
19.2 image at=C for=10
23.00 removal.publish at=C n=10
23.10 removal.publish at=C n=11
23.20 removal.publish at=C n=12
23.30 removal.publish at=C n=13
24.90 removal.purge at=B
28.2 partition at=C from=B for=32
42.00 removal.publish at=C n=20
42.20 removal.publish at=C n=21
47 removal.leave at=C
