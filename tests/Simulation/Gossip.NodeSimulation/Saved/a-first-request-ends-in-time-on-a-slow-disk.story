# The first request of a node joins its topic, which needs several commits. The timeout also limits
# that wait.
seed 2
members A B
feature requests responders=1
2.000 slow-disk at=B by=3 for=10
3.000 requests.ask at=B timeout=0.2
