# The publish and the new instance go on after the catch-up timeout. The delayed message waits.
seed 1
members A B
feature seats
feature delays
feature messages
3 delays.schedule at=A id=i1 n=1 delay=20
5 seat-lock at=B for=50
6 messages.publish at=A n=1 partition=x
8 scale-up at=A for=40
