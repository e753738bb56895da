# The copies of a cloned disk do not dial each other, and neither writes. Their peers tell them
# that their key is shared, so both are degraded.
seed 1
members A B C
feature delays
3.000 clone at=A for=40
