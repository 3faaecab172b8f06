"""The scenarios. To add one, add a module here; `filter.py` is a short example.

- The module's name is the scenario's, and the first line of its docstring is the summary.
- `async def measure(relay: Deployment) -> Figures` gets a migrated database on which no service runs yet. It raises
  `RuntimeError` if Relay misbehaves.
- An optional `CASES` maps names to keyword arguments for `measure`. The others are compared with the first.
- An optional `async def seed(relay: Deployment)` fills a database once per case, under the first version, and takes
  the same arguments. `measure` then gets a copy of it, and calls `relay.migrate` itself. `--seeds DIR` keeps the
  databases for later runs, which saves time while you work on `measure`.
- Sizes go through `relay.count` and durations through `relay.seconds`, so that `--scale` applies.
- Drive Relay through its API and plain SQL. Its Python modules are the working tree's, not the measured version's.
"""
