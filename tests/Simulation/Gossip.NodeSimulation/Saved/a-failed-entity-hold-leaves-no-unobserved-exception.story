# The disk of B is full when its entities move their retention hold. They try again later, and
# leave no unobserved exception.
seed 1
members A B
feature entities checkpoints
10.000 entities.append at=B entity=x n=1
10.010 full-disk at=B for=20
