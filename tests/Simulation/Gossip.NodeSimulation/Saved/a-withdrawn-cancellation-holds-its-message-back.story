# A cancels a message, and B stores that. A returns to an image, and C, which was cut off, lets it
# continue its log. The fork withdraws the cancellation, so B lists the message again. B does not
# publish it while it waits for the copy of the cancellation.
seed 1
members A B C
feature delays
5.000 delays.schedule at=B key=k1 n=1 delay=90 acks=2
7.000 delays.cancel at=A key=k2
10.000 partition at=C from=A reset for=13
10.000 partition at=C from=B reset for=35
11.000 image at=A for=10
13.000 delays.cancel at=A key=k1
18.000 partition at=A from=B reset for=30
35.000 delays.cancel at=A key=k3
40.000 stop at=A for=65
