# A and C are rolled back together, and their logs fork. Device 4 resumes between the withdrawal of
# message 20 and its copy, at a node whose listener has read the original. It gets the copy.
# The last message of A is withdrawn too, and the handovers of the others do not wait for it.
seed 61
members A B C D
feature mqtt acks=always
2.240 mqtt.visit device=5 for=0.5 at=D
2.768 mqtt.visit device=1 at=C v5 for=3.333 will=0 n=1
2.776 mqtt.visit device=2 at=B for=3.746 end=broken will=0 n=2 qos=2 retain
3.170 mqtt.visit device=3 at=C for=2.21 will=0 n=3 qos=2
4.878 mqtt.visit device=4 at=C v5 for=0.025 end=broken will=0 n=4 qos=2
5.275 partition at=C,A from=B,D reset for=59.256
5.609 mqtt.publish device=1 at=C name=0 n=16 qos=2 retain
6.807 mqtt.publish device=2 at=B v5 name=0 n=17 qos=2 retain
7.693 partition at=D,C from=A,B reset for=34.464
9.240 partition at=D from=C,A,B only=in for=61.66
9.922 clone at=D for=54.397
13.038 clock at=C by=-2592000 for=51.744
16.035 clone at=A for=30.437
16.850 mqtt.visit device=1 at=C v5 for=0.078 end=silent keep-alive=6 will=0 n=5 qos=2 retain
18.774 mqtt.visit device=4 at=D v5 for=19.137 will=0 n=6
21.210 partition at=C,D from=B for=59.893
21.595 mqtt.publish device=4 at=B v5 name=0 n=18
21.667 pause at=D for=36.364
24.355 mqtt.publish device=4 at=B v5 name=0 n=19 retain
25.249 clock at=C by=2592000 for=62.973
26.127 image at=B cold reboot for=52.911
27.470 mqtt.publish device=1 at=D v5 name=0 n=20
28.719 mqtt.visit device=5 for=0.5 at=A
30.013 kill at=D for=19.99
30.422 mqtt.publish device=4 at=C v5 name=0 n=21
34.635 stop at=C,B for=0.477
36.834 mqtt.visit device=3 at=A for=4.85
37.204 mqtt.publish device=3 at=A v5 name=0 n=22
37.491 partition at=B from=A,D,C only=in for=73.207
38.158 mqtt.publish device=3 at=B name=0 n=23 retain
43.697 mqtt.visit device=2 at=C for=0.05 will=0 n=8 qos=2
44.986 mqtt.publish device=3 at=C name=0 n=24 qos=2 retain
51.192 mqtt.visit device=4 at=A v5 for=7.803 end=broken
51.521 image at=A,C isolated=15.715 for=22.6
51.692 pause at=B for=52.524
55.373 mqtt.publish device=4 at=B name=0 n=25 retain
58.892 mqtt.visit device=3 at=A v5 for=0.031 will=0 n=10 qos=2 retain
60.284 kill at=A,B for=1.04
60.536 suspend at=C for=48.324
67.869 mqtt.publish device=3 at=D name=0 n=26 retain
70.900 mqtt.visit device=4 at=B for=0.013 end=broken will=0 n=11
71.102 stop at=B for=6.84
74.127 mqtt.publish device=2 at=A name=0 n=27 qos=2 retain
76.903 mqtt.publish device=1 at=A v5 name=0 n=28 qos=2 retain
83.392 mqtt.visit device=3 at=C v5 for=7.608 end=broken will=0 n=12 qos=2 retain
88.604 mqtt.visit device=3 at=D for=0.1 end=silent keep-alive=6
90.000 mqtt.visit device=1 at=C for=1
90.000 mqtt.visit device=3 at=A for=0.089 end=broken will=0 n=15 qos=2
90.000 mqtt.publish device=3 at=D name=0 n=29
90.000 mqtt.publish device=4 at=C v5 name=0 n=30 retain
90.000 mqtt.publish device=3 at=A v5 name=0 n=31 qos=2 retain
