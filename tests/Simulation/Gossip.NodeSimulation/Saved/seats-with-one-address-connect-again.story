# All instances advertise one address, so each that connects seems to replace the absent ones.
seed 1
members A B C D
feature seats link routes=refused
5.000 listener-loss at=B for=20
30.000 stop at=D for=2
