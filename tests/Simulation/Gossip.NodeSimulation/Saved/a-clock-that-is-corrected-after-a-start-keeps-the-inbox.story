# A lone node boots with a clock that is 30 days ahead, which a time server soon corrects. It
# deletes no record of the inbox meanwhile, so a repeated message is still recognized.
seed 1
members A
feature outbox
5.000 outbox.publish at=A n=1
10.000 clock at=A by=2592000 at-start for=10
30.000 stop at=A for=1
