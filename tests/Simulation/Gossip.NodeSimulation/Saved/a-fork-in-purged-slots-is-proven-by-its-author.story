# C is restored from an image, and A, which has missed C's newest entries, confirms its log. C then
# reuses a slot that B has purged. No peer has two headers that prove the fork, so C must prove it,
# or B would take the new message for one that it has purged.
seed 2147
members A B C
feature removal
16.931 removal.publish at=C n=8
18.224 partition at=A from=C for=16
18.224 partition at=A from=B for=35
19.224 image at=C for=10
23.250 removal.publish at=C n=9
23.322 removal.publish at=C n=10
24.424 removal.purge at=B
24.499 removal.publish at=C n=11
28.224 partition at=C from=B for=27
37.847 removal.publish at=C n=18
