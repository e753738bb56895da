# The members of a new cluster spend their first seconds looking for one that has older data. That
# search does not hold back a message that was scheduled since the start.
seed 110146
members A B C D E
feature delays
feature messages
1.107 delays.schedule at=D id=i1 n=1 delay=63.945
2.142 delays.schedule at=B key=k1 n=6 delay=1.727
