# B's hosted service needs three seconds to stop and to start. B finishes its running request before
# that, and A answers all others meanwhile.
seed 2
members A B
feature requests service=3
9.000 requests.ask at=A takes=1
11.500 requests.ask at=A takes=1
11.600 requests.ask at=A takes=1
12.000 stop at=B for=1
13.000 requests.ask at=A takes=1
13.100 requests.ask at=A takes=1
15.000 requests.ask at=A takes=1
15.100 requests.ask at=A takes=1
17.000 requests.ask at=A takes=1
17.100 requests.ask at=A takes=1
18.000 requests.ask at=A takes=1
18.100 requests.ask at=A takes=1
19.000 requests.ask at=A takes=1
19.100 requests.ask at=A takes=1
22.000 requests.ask at=A takes=1
22.100 requests.ask at=A takes=1
