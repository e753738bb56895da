# A returns behind a partition, and cannot reach the worker that has handled the message.
seed 1
members A B
feature seats
feature messages
4 partition at=A from=B reset for=60
4 stop at=A for=20
15 messages.publish at=B n=1
