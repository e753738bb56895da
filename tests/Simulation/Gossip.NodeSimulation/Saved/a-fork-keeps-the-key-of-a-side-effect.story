# A returns to an image, and C, which was cut off, lets it continue its log. A publishes the
# withdrawn events again. Their side effects run again with the same keys, although each copy has
# another slot than its original.
seed 1
members A B C
feature entities
7.000 entities.append at=A entity=x n=1
10.000 partition at=C from=A reset for=12
10.000 partition at=C from=B reset for=35
11.000 image at=A for=10
13.000 entities.append at=A entity=x n=2
18.000 partition at=A from=B reset for=30
35.000 entities.append at=A entity=x n=3
