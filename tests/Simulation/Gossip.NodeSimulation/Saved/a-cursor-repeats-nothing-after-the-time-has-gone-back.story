# A adopts the wrong time of the majority, which is 30 days behind. It dates its next message in a
# new log, so C, which lacks that message, does not take the reader's cursor for another branch.
seed 1
members A B C
feature messages
5.000 messages.move-cursor at=A
6.000 messages.publish at=A n=1
8.000 clock at=B by=-2592000 for=60
8.000 clock at=C by=-2592000 for=60
25.000 partition at=C from=A,B for=15
26.000 messages.publish at=A n=2
28.000 messages.move-cursor at=C
