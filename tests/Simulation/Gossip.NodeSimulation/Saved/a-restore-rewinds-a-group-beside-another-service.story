# Billing keeps the progress of the shop's group, and still relays the last statuses of the shop's
# instances when they return from the restore. The shop must handle invoices 2 and 3 again.
seed 1
members A B
feature seats
feature services instances=1
20 services.invoice n=1 partition=x
30 database-restore at=A for=10
33 services.invoice n=2 partition=x
38 services.invoice n=3 partition=y
60 services.invoice n=4 partition=x
