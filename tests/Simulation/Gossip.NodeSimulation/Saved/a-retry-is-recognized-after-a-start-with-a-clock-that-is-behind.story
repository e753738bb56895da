# A starts alone with a clock that is 30 days behind, so its first attempt seems to lie in the future.
# The time of its arrival still shows that it is recent.
seed 1
members A B
feature messages
2.000 messages.publish at=A n=1 id
4.000 partition at=A from=B reset for=30
5.000 clock at=A by=-2592000 at-start for=25
20.000 messages.publish at=A n=1 id
