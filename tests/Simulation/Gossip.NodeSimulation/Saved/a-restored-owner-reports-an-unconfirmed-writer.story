# The owner returns to an image from before it invited B, so the topic does not replicate until an
# operator confirms B. The health check must say so.
seed 1
members A B
feature access
3.000 image at=A cold for=15
10.000 access.invite at=B
14.000 access.publish at=B n=1
