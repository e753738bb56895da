# The log of C forks, and a reader passes the second branch at A. B has the first branch, and stores
# the end of the second before it finds the fork. The reader continues at B, and gets the copy of
# message 2 although its cursor covers that slot.
seed 1
members A B C
feature messages
5.000 messages.publish at=C n=1
12.000 partition at=A from=C reset for=16
12.000 partition at=A from=B reset for=35
13.000 image at=C cold for=10
18.000 messages.publish at=C n=2
22.000 partition at=C from=B reset for=27
22.500 kill at=C for=5.6
31.000 messages.publish at=C n=3
32.000 messages.publish at=C n=4
33.000 messages.publish at=C n=5
40.000 messages.catch-up at=A
55.000 messages.publish at=C n=6
60.000 messages.catch-up at=B
