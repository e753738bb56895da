# A stands at a breakpoint for two minutes. Nobody takes its seat: neither B, which reads vacant
# seats, nor C, which starts meanwhile. A then catches up, and publishes again.
seed 1
members A B C
feature seats link
feature messages
5 messages.publish at=A n=1
6 pause at=A for=120
20 messages.publish at=B n=2
45 stop at=C for=2
60 messages.publish at=C n=3
130 messages.publish at=A n=4
