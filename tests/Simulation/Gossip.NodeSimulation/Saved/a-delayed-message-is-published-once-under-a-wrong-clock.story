# A publishes a delayed message while its clock is 30 days behind. The entry gets the time of the
# majority, so a retry after the correction is recognized.
seed 1
members A B C
feature delays
5.000 delays.schedule at=A id=i1 n=1 delay=15
10.000 clock at=A by=-2592000 for=15
30.000 delays.schedule at=A id=i1 n=1 delay=15
