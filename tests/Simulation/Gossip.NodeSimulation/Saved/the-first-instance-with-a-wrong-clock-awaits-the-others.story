# Both instances lose their seats, and B is the first to start again, with a clock that is ahead.
seed 5026
members A B
feature seats
feature outbox acks
11.532 database-restore at=B for=36.989
17.293 clock at=B by=-20 for=25
42.292 outbox.publish n=37 delay=3600 partition=x acks at=A implicit
52.293 clock at=B by=2592000 for=25
