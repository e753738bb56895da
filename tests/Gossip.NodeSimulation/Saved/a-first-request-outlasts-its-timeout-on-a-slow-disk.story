# The first request of a node joins its topic, which needs several commits. The timeout does not
# limit that wait, so the call ends seconds after its deadline. It then reports no-responder,
# although it has not searched for one.
seed 2
members A B
feature requests responders=1
expect requests.ended-late after=slow-disk
2.000 slow-disk at=B by=3 for=10
3.000 requests.ask at=B timeout=0.2
