# C can no longer send, and takes its unanswered probes for a slow link. When it cannot receive
# either, A dials it through the database. C must then stop excusing the old connection's silence.
seed 1351
members A B C D
feature seats link
feature delays
feature requests concurrency=1 selective
feature retention
feature signalr
1.323 delays.schedule at=A key=k2 n=2 delay=100.795
1.431 delays.schedule at=B id=i39 n=39 delay=26.625
1.549 delays.schedule at=D id=i11 n=11 delay=4.519
1.551 delays.schedule at=A id=i11 n=11 delay=4.519
1.783 delays.schedule at=A key=k12 n=12 delay=98.405
1.906 delays.schedule at=C id=i36 n=36 delay=49.122
1.954 retention.move-cursor at=D
3.103 delays.schedule at=C key=k3 n=8 delay=102.36 acks=1 expires partition=x
3.114 retention.publish at=B n=1 id
3.116 retention.publish at=D n=1 id
3.699 delays.schedule at=B id=i1 n=1 delay=3600 acks=1 expires partition=x
3.705 delays.schedule at=B id=i41 n=41 delay=52.28
3.741 delays.schedule at=C id=i38 n=38 delay=39.711
3.845 delays.schedule at=C key=k6 n=10 delay=97.038
4.161 retention.publish at=B n=2
4.239 delays.schedule at=B key=k18 n=18 delay=3600
4.456 delays.schedule at=D id=i17 n=17 delay=3600
4.698 delays.schedule at=C id=i3 n=3 delay=99.356
5.304 delays.schedule at=D id=i17 n=17 delay=3600
5.348 signalr.invoke at=B user=bob on=A refused
5.537 signalr.join at=B user=ann on=C group=red
5.737 signalr.send at=B group=red
6.010 requests.ask at=B timeout=1
6.312 signalr.invoke at=A user=ann on=B refused
6.699 delays.schedule at=B id=i30 n=30 delay=36.19
7.293 signalr.join at=C user=bob on=A group=blue
7.313 signalr.send at=D group=blue
7.370 delays.schedule at=B key=k0 n=19 delay=7.01
7.727 retention.publish at=C n=3 acks=2
7.769 delays.schedule at=B id=i40 n=40 delay=57.518
8.539 requests.ask at=B takes=2 timeout=1 subject=D wait=1
8.633 delays.schedule at=B id=i33 n=33 delay=56.52
8.862 delays.schedule at=D id=i5 n=5 delay=87.834 acks=1 expires partition=x
8.863 delays.schedule at=B id=i5 n=5 delay=87.834 acks=1 expires partition=x
9.368 requests.ask at=B wait=1
9.738 delays.schedule at=B id=i34 n=34 delay=45.61
9.836 delays.schedule at=C id=i45 n=45 delay=33.648
10.110 signalr.join at=A user=bob on=B group=red
10.130 signalr.send at=D group=red
10.132 delays.schedule at=C id=i43 n=43 delay=40.963
10.199 signalr.send at=D group=red
10.399 signalr.send at=D group=red
11.262 signalr.reconnect user=ann on=B
11.265 delays.schedule at=C id=i29 n=29 delay=39.221
12.112 requests.ask at=B
12.204 signalr.leave at=B user=bob on=B group=red
12.204 signalr.send at=B group=blue
12.205 signalr.join at=B user=bob on=B group=blue
12.551 delays.cancel at=C key=k18
12.618 delays.schedule at=B id=i37 n=37 delay=30.865
12.671 requests.ask at=B takes=4 timeout=1
12.739 requests.ask at=C takes=2 timeout=3
13.039 requests.ask at=C takes=0.1 timeout=3
13.339 requests.ask at=C takes=2 timeout=3
13.383 delays.schedule at=B id=i44 n=44 delay=30.151
13.452 signalr.send at=B group=blue
13.539 requests.ask at=C takes=0.1 timeout=30
13.563 requests.ask at=D subject=B cancel=0.5
13.638 requests.ask at=C takes=0.1 timeout=3
13.639 partition at=C from=A,D,B only=out for=37.438
13.643 delays.schedule at=D key=k13 n=13 delay=47.527 acks=1 expires partition=x
13.652 signalr.send at=B group=blue
13.741 delays.cancel at=D id=i29
13.923 delays.cancel at=D id=i43
14.009 requests.ask at=A
14.100 delays.cancel at=B id=i36
14.428 delays.schedule at=D n=15 delay=60.895
15.170 retention.publish at=A n=4 acks=2 no-ack
15.170 retention.publish at=A n=5
15.170 retention.publish at=A n=6 ttl=3600 no-ack
15.561 delays.schedule at=B key=k2 n=6 delay=2.05 acks=1 expires partition=x
16.022 delays.schedule at=B key=k0 n=20 delay=33.276 acks=1 expires partition=x
16.236 requests.ask at=B takes=2 timeout=30
16.536 requests.ask at=B takes=0.1 timeout=30
16.546 requests.ask at=B timeout=3 subject=C
16.636 retention.catch-up at=B
16.836 requests.ask at=C takes=0.1 timeout=30
17.036 requests.ask at=C takes=1 timeout=30
17.135 requests.ask at=D takes=2 timeout=3
17.136 partition at=B from=A,C,D reset for=26.38
17.561 delays.cancel at=C id=i44
17.624 retention.read at=B
17.679 signalr.send at=D group=red
17.879 signalr.send at=B group=red
17.889 signalr.leave at=C user=bob on=A group=blue
17.909 signalr.send at=B group=blue
17.967 delays.cancel at=D id=i37
18.010 delays.cancel at=C id=i30
18.247 delays.schedule at=C id=i31 n=31 delay=24.322
18.657 signalr.leave at=D user=bob on=C group=red
18.677 signalr.send at=C group=red
19.172 requests.ask at=D timeout=3
19.274 signalr.send at=C large
19.759 retention.read at=B
20.085 signalr.send at=C
20.620 requests.ask at=D timeout=3 cancel=0.5
20.684 delays.schedule at=B id=i32 n=32 delay=6.818
20.873 requests.ask at=D timeout=3 error=refused subject=B
21.418 requests.ask at=B takes=2 timeout=3
21.718 requests.ask at=D takes=1 timeout=3
22.018 requests.ask at=B takes=0.1 timeout=30
22.218 requests.ask at=A takes=1 timeout=30
22.317 requests.ask at=B takes=0.1 timeout=3
22.318 partition at=C from=B,D,A only=in for=21.148
22.467 delays.cancel at=A id=i45
22.546 delays.cancel at=B id=i31
22.727 delays.cancel at=A id=i38
22.877 delays.schedule at=B id=i46 n=46 delay=5.21
