# B handles a message of C, and both return to images. The group's progress survives, because B hears
# it from C just before C is restored too. C must not write another message in that slot.
seed 4058
members A B C D
feature messages
feature retention bytes=4000
3.895 messages.publish at=D n=1 id acks=2 partition=y work=0.05
4.064 retention.publish at=C n=1 id acks=2
13.198 messages.publish at=C n=3 key no-ack work=0.05
13.642 messages.publish at=A n=42 fails=99 work=0.5
13.989 messages.publish at=C n=43 fails=99 work=0.5
13.990 messages.publish at=B n=38 fails=99 work=0.5
14.057 messages.publish at=C n=40 fails=99 work=0.5
14.173 messages.publish at=A n=39 fails=99 work=0.5
14.241 messages.publish at=C n=37 fails=99 work=0.5
17.695 messages.publish at=C n=6 partition=x work=0.05 fails=99
18.271 partition at=D from=B,C,A only=out for=50.191
18.274 image at=C,B isolated=29.668 cold reboot for=4.31
22.448 messages.publish at=A n=13 id partition=x
22.448 retention.publish at=A n=12 ttl=30
25.361 retention.publish at=B n=15 acks=2
27.685 messages.publish at=C n=17 acks=1
27.685 messages.publish at=C n=18 id no-ack
28.401 image at=C,B cold for=12.73
37.838 messages.publish at=C n=25 id no-ack
