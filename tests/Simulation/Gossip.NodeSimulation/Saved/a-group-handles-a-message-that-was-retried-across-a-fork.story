# The log of C forks. Message 3 is in the second branch, and is also retried at B. When the sides
# meet, the group passes over the retry, because the first branch was handled in the same slot. C
# republishes the message, and the group handles that copy.
seed 1
members A B C
feature messages
5.000 messages.publish at=C n=1
12.000 partition at=A from=C reset for=16
12.000 partition at=A from=B reset for=35
13.000 image at=C cold for=10
18.000 messages.publish at=C n=2
22.000 partition at=C from=B reset for=25
22.500 kill at=C for=5.6
46.500 messages.publish at=C n=3 id fails=3
46.500 messages.publish at=B n=3 id fails=3
