# The partition outlasts the wait for seat-unreachable, and the group must stay one.
seed 1
members A B
feature seats link
feature messages
3 partition at=A from=B reset for=36
22 messages.publish at=A n=1 acks=1
23 messages.publish at=B n=2
