# The cursor passes entries that are dated 30 days ahead. After the rollback, A writes fewer entries
# with earlier times into their slots.
seed 1
members A B
feature messages
2.000 messages.publish at=A n=1
3.000 messages.move-cursor at=A
4.000 image at=A,B for=20
5.000 partition at=A from=B reset for=15
6.000 clock at=A by=2592000 for=10
8.000 messages.publish at=A n=2
9.000 messages.publish at=A n=3
10.000 messages.publish at=A n=4
11.000 messages.publish at=A n=5
30.000 messages.publish at=A n=6
