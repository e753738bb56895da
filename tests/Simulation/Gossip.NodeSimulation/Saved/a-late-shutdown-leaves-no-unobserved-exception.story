# Both nodes reach the deadline of their handover, and abandon calls that then fail. The exceptions
# of those calls must not be reported as unobserved.
seed 71
members A B
feature delays
1.405 delays.schedule at=B n=12 delay=47.738 acks=1
1.451 delays.schedule at=B key=k16 n=17 delay=57.359
1.606 delays.schedule at=A id=i19 n=19 delay=40.324 acks=2
1.877 delays.schedule at=A id=i1 n=1 delay=51.233
2.006 delays.schedule at=A id=i1 n=1 delay=51.233
2.254 delays.schedule at=B key=k9 n=18 delay=3600 acks=1
2.407 delays.schedule at=A n=8 delay=49.498 acks=1
2.454 delays.schedule at=B key=k0 n=10 delay=3600 acks=1
2.533 delays.schedule at=B id=i19 n=19 delay=40.324 acks=2
2.843 delays.schedule at=A id=i14 n=14 delay=57.157
2.956 delays.schedule at=B key=k3 n=11 delay=29.014
3.124 delays.schedule at=A key=k13 n=13 delay=48.92
3.201 delays.schedule at=B id=i21 n=21 delay=31.903
3.287 delays.schedule at=A key=k6 n=6 delay=864000
3.380 delays.schedule at=B key=k6 n=15 delay=54.666 acks=1
4.267 delays.schedule at=A id=i4 n=4 delay=55.733 acks=1
4.269 delays.schedule at=A id=i4 n=4 delay=55.733 acks=1
4.281 delays.schedule at=A n=25 delay=3600 acks=2
6.296 delays.schedule at=A key=k9 n=23 delay=34.532 acks=1
6.431 delays.schedule at=A key=k7 n=9 delay=44.585
11.119 delays.schedule at=A n=5 delay=31.326 acks=2
12.226 delays.schedule at=A key=k0 n=2 delay=47.774 acks=2
13.503 delays.schedule at=A key=k24 n=24 delay=5.871
15.871 full-disk at=A for=37.484
16.342 delays.cancel at=A key=k9
16.581 delays.cancel at=B key=k24
17.970 delays.cancel at=B key=k9
18.819 stop at=B,A for=33.086
