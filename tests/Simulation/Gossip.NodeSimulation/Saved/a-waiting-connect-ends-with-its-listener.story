# C is new and cut off, so a CONNECT waits there for the sessions of its peers. That wait must not
# outlast the shutdown.
seed 1
members A B C
feature mqtt acks=local
0.399 partition at=C from=B,A reset for=45
15.626 stop at=C for=7.984
36.088 mqtt.visit device=1 at=C v5 for=2.84 end=broken
36.151 stop at=C for=1.009
