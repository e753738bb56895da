# The shop adds the secret in a rolling deployment, while a copy of its database runs without it.
seed 1
members A B
feature seats
feature services instances=1 late-secret
2 services.order at=B n=1 partition=x
3 services.configure at=A
4 services.copy of=shop for=20
10 services.order at=A n=2 partition=x
11 services.invoice n=3 partition=x
21 services.configure at=B
