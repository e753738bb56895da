# A restarts during a partition, removes a key and crashes. B should drop its entries a minute
# later, but returns the old value for as long as that lives. SenderLedger waits only for senders
# that it has heard, and the last one that B has heard from A had said that it was leaving.
seed 2
members A B
feature cache
expect cache.stays-stale after=partition
3.000 cache.set key=a1 at=B
5.000 stop at=A for=3
7.000 partition at=A from=B for=10
12.000 cache.remove key=a1 at=A
13.000 kill at=A for=1
