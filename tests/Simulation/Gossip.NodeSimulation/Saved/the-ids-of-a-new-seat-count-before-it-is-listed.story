# B follows the messages of a new seat before it reads the list of seats. Its actor must give
# their outputs the same ids as the other instances do.
seed 51
members A B
feature seats
feature actors
5.200 database-cut at=B for=2.8
5.300 scale-up at=A for=20
6.300 actors.publish at=A n=1 id
6.400 actors.publish at=A n=2 id
6.500 actors.publish at=A n=3 id
6.600 actors.publish at=A n=4 id
