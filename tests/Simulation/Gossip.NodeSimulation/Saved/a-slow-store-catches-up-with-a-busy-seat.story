# Whenever A asks, some of B's messages have arrived, and still wait for A's slow commit.
seed 1
members A B
feature seats
feature messages
2 slow-disk at=A by=3 for=30
3.1 messages.publish at=A n=100 partition=x
3 messages.publish at=B n=1
3.75 messages.publish at=B n=2
4.5 messages.publish at=B n=3
5.25 messages.publish at=B n=4
6 messages.publish at=B n=5
6.75 messages.publish at=B n=6
7.5 messages.publish at=B n=7
8.25 messages.publish at=B n=8
9 messages.publish at=B n=9
9.75 messages.publish at=B n=10
10.5 messages.publish at=B n=11
11.25 messages.publish at=B n=12
12 messages.publish at=B n=13
12.75 messages.publish at=B n=14
13.5 messages.publish at=B n=15
14.25 messages.publish at=B n=16
15 messages.publish at=B n=17
15.75 messages.publish at=B n=18
16.5 messages.publish at=B n=19
17.25 messages.publish at=B n=20
18 messages.publish at=B n=21
18.75 messages.publish at=B n=22
19.5 messages.publish at=B n=23
20.25 messages.publish at=B n=24
21 messages.publish at=B n=25
21.75 messages.publish at=B n=26
22.5 messages.publish at=B n=27
23.25 messages.publish at=B n=28
