# A new node hears of a former member before its clock is corrected, and must still count its ids.
seed 119
members A B C
feature seats
feature messages
6.572 messages.publish at=B n=7 id partition=y
6.575 messages.publish at=C n=7 id partition=y
12.086 clock at=B by=-2592000 for=19.392
22.622 kill at=B power for=0.044
