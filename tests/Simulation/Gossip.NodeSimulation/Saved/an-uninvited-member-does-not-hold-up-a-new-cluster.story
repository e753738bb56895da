# All nodes of a new cluster are connected, and one of them is not invited to an owned topic. The
# others catch up without waiting for it, and are not degraded.
seed 35
members A B C D E
feature delays
feature latest
feature access
1.593 access.invite at=D
3.571 access.invite at=C
4.826 access.invite at=E
