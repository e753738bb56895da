# All nodes of a new cluster are connected, and one of them is not invited to an owned topic. The
# others wait for the whole catch-up timeout, also in their public topics, and are then degraded.
# The sites of a new hub report the same problem for a moment.
expect node.warning.topic-no-answer
expect node.problem-without-cause.topic-no-answer
seed 35
members A B C D E
feature delays
feature latest
feature access
1.593 access.invite at=D
3.571 access.invite at=C
4.826 access.invite at=E
