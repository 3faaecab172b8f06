"""Store the idempotency keys of API requests other than a publish, and the responses that they repeat.

- `atomic`: the key, the change and the response commit together. Re-drives, discards and cancellations use it.
- `leased`: a request reserves its key, runs, and then stores its response. Creations and rotations use it.
"""
