# The manual says that the copies of a cloned disk and their peers are degraded. The peers are, but
# a copy notices the other one only when that one writes.
expect node.problem-missing.key-shared after=clone
seed 1
members A B C
feature delays
3.000 clone at=A for=40
