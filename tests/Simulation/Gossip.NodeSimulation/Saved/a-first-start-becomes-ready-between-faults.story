# Five instances start for the first time, and are cut off, paused or killed while they wait for each
# other in a memory topic. That must not keep the remaining ones unready for long.
seed 5106
members A B C D E
feature seats link
feature memory keep=15
feature messages
1.000 messages.reopen at=A
1.000 messages.catch-up at=B
1.162 memory.publish at=C n=1 ttl=5
1.490 partition at=C from=D,E,A,B for=60.144
2.390 partition at=C from=B,D,E,A for=54.992
2.400 memory.publish at=C n=2 key acks=2 no-ack
2.404 memory.publish at=C n=2 key acks=2 no-ack
3.310 memory.publish at=C n=3 id no-ack
3.592 partition at=E from=A only=out for=53.396
5.989 messages.publish at=B n=1 key no-ack
6.604 messages.publish at=A n=2 id work=2
7.430 partition at=B from=A only=out on=receipt after=0.1 for=0.435
8.201 memory.publish at=A n=4 key no-ack
8.201 memory.publish at=A n=5 id
8.201 memory.publish at=A n=6 key
8.204 memory.publish at=A n=4 key no-ack
8.204 memory.publish at=E n=5 id
8.901 messages.reopen at=C
9.163 memory.publish at=D n=7 acks=1 no-ack
9.556 messages.reopen at=E
10.345 partition at=C from=E,B,A,D reset for=44.145
10.421 messages.publish at=C n=3 acks=2 no-ack partition=y fails=2 permanent
10.430 messages.publish at=D n=4 key acks=1 no-ack fails=1
10.435 messages.publish at=D n=4 key acks=1 no-ack fails=1
10.534 messages.reopen at=C
11.757 memory.publish at=A n=6 key
13.036 messages.publish at=D n=38 fails=99 work=0.5
13.211 messages.publish at=E n=39 fails=99 work=0.5
13.270 memory.publish at=E n=8
14.657 memory.publish at=E n=9 acks=1
14.657 memory.publish at=E n=10 ttl=5
14.657 memory.publish at=E n=11 acks=2 no-ack
15.547 memory.publish at=E n=12 ttl=3600 acks=1 no-ack
15.547 memory.publish at=E n=13 acks=1 no-ack
15.547 memory.publish at=E n=14 id
15.750 messages.publish at=E n=5 id
15.780 messages.publish at=C n=5 id
16.116 messages.publish at=E n=6 acks=1 no-ack partition=y
16.116 messages.publish at=E n=7 acks=1 no-ack partition=x work=0.05 fails=3
16.116 messages.publish at=E n=8 ttl=30 no-ack partition=y
16.124 partition at=C from=D,E,B,A reset for=31.788
16.131 pause at=D for=47.967
16.132 listener-loss at=C for=56.577
16.435 kill at=C for=29.198
16.857 listener-loss at=E for=34.381
