# A returns to an image, and C, which was cut off, lets it continue its log. A publishes the
# withdrawn events again. Their side effects run again with other keys, because the key of an event
# without a command id is derived from its position, and a copy has a new one.
seed 1
members A B C
feature entities
expect entities.effect-key-changed after=image,clone
7.000 entities.append at=A entity=x n=1
10.000 partition at=C from=A reset for=12
10.000 partition at=C from=B reset for=35
11.000 image at=A for=10
13.000 entities.append at=A entity=x n=2
18.000 partition at=A from=B reset for=30
35.000 entities.append at=A entity=x n=3
