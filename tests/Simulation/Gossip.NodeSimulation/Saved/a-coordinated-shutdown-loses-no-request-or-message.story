# The nodes have disks, and run in their applications' actor systems. B's coordinated shutdown
# begins while it runs a request and has new messages, and A answers the later requests.
seed 2
members A B
feature akka-hosting
feature messages
feature requests service=3
11.500 requests.ask at=A takes=1
11.600 requests.ask at=A takes=1
11.900 messages.publish at=B n=1
11.950 messages.publish at=A n=2
12.000 stop at=B for=1
13.000 requests.ask at=A takes=1
17.000 requests.ask at=A takes=1
22.000 messages.publish at=B n=3 acks=2
