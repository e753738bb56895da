# A's hosted service sends a request while it starts and stops. B has no responder, and is not even
# running at A's last start.
seed 2
members A B
feature requests responders=1 service=1
8.000 stop at=A for=1
20.000 stop at=B for=20
22.000 stop at=A for=1
