"""Worker processes: the pool, supervision, signals and inherited sockets."""
