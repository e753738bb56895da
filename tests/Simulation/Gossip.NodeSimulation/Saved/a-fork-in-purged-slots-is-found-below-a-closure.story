# C reuses slots that B has purged, and then purges them itself. It is down when the branches meet,
# and A restarts before C returns. Only A's store still shows where the fork began.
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
24.70 removal.purge at=B
25.20 removal.publish at=C n=12
25.30 removal.publish at=C n=13
28.2 partition at=C from=B for=32
42.00 removal.publish at=C n=20
42.20 removal.publish at=C n=21
42.40 removal.publish at=C n=22
47 removal.purge at=C
49 kill at=C for=60
90 kill at=A for=3
