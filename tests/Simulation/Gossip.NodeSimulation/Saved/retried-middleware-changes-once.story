# Middleware between a retrying one and the inbox made its changes in both runs, and the inbox
# committed both.
seed 1
members A
feature handlers
5.000 handlers.handle at=A n=1 inbox before=retry after=audit row fail
6.000 handlers.handle at=A n=2 inbox before=retry before=audit after=fail-early count
