# In a new cluster, a due message waits until its node has compared with every member again. The
# node asks for those comparisons, because the regular rounds can take ten seconds to reach all.
seed 110146
members A B C D E
feature delays
feature messages
1.107 delays.schedule at=D id=i1 n=1 delay=63.945
2.142 delays.schedule at=B key=k1 n=6 delay=1.727
