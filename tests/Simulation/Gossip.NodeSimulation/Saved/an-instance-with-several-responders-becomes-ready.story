# A further instance has responders on several topics, and a member of another service. It becomes
# ready without a timeout, although the member's answers for those topics arrive at different times.
seed 2094
members A B
feature seats
feature mqtt
feature requests responders=1 concurrency=1 selective
feature services instances=1
56.869 scale-up at=A for=18.133
