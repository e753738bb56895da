# A publishes a delayed message while its clock is 30 days behind. The entry gets the time of that
# clock, although A is outvoted. After the correction, the id seems too old to be recognized, so a
# retry publishes the message again.
seed 1
members A B C
feature delays
expect delays.duplicate after=clock
5.000 delays.schedule at=A id=i1 n=1 delay=15
10.000 clock at=A by=-2592000 for=15
30.000 delays.schedule at=A id=i1 n=1 delay=15
