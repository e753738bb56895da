# After a restore, the relay waited for a minute for messages that no disk had. The row that
# canceled the node's timer waited too, and the timer fired.
seed 1
members A B
feature handlers
3.000 backup at=A,B for=10
10.000 handlers.handle at=A n=1 inbox db-publish=new
20.000 handlers.handle at=A n=2 delay=30 set=k1 db-cancel=k1 save
