# A site is offline for three weeks, in which the hub runs for a moment on each day. Its limit on age
# spares the commands until the site has them, and then deletes them.
seed 1
members A
sites S
feature fleet hub-keep=10
5.000 fleet.publish at=S to=site n=1
20.000 stop at=S for=1814700
25.000 fleet.publish at=A to=site site=S n=2
30.000 fleet.publish at=A to=site site=S n=3
100.000 pause at=A for=86250
86500.000 pause at=A for=86250
172900.000 pause at=A for=86250
259300.000 pause at=A for=86250
345700.000 pause at=A for=86250
432100.000 pause at=A for=86250
518500.000 pause at=A for=86250
604900.000 pause at=A for=86250
691300.000 pause at=A for=86250
777700.000 pause at=A for=86250
864100.000 pause at=A for=86250
950500.000 pause at=A for=86250
1036900.000 pause at=A for=86250
1123300.000 pause at=A for=86250
1209700.000 pause at=A for=86250
1296100.000 pause at=A for=86250
1382500.000 pause at=A for=86250
1468900.000 pause at=A for=86250
1555300.000 pause at=A for=86250
1641700.000 pause at=A for=86250
1728100.000 pause at=A for=86250
1814800.000 fleet.read at=S
