# B closes its connections with C, which does not hear of that. B then connects through the database,
# and C must not keep answering on the dead connection that it had dialed.
seed 1351
members A B C D
feature seats link
feature requests concurrency=1 selective
13.639 partition at=C from=A,D,B only=out for=37.438
22.318 partition at=C from=B,D,A only=in for=21.148
