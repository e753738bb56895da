# A is cut off. It publishes a row that then waits for a peer, and fails at the next row of that
# key. B takes over, and must publish the first row before it retries the failed one.
seed 1
members A B
feature outbox acks
5.000 partition at=A from=B for=100
6.000 stop at=B for=34
30.000 outbox.publish at=A n=1 partition=x
35.000 outbox.publish at=A n=2 partition=x jam=6
39.000 kill at=A for=60
