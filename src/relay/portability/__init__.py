"""Access to what differs between machines: files, processes, sockets, proxies, certificate authorities and libraries.

Some modules use a feature that Linux has and macOS lacks, and have a portable fallback.
They test for the feature when they use it, and not for a platform. No other package may use these features;
`tests/portability/test_boundary.py` enforces that.

Without a feature, Relay behaves as follows:

- epoll: The sender uses the event loop and poll(2), which costs more with many connections.
- `TCP_INFO`: The read timeout keeps running while a receiver slowly reads a request that is already in the send buffer.
  Only the total timeout ends an endless stream of chunk framing.
- `TCP_USER_TIMEOUT`: A client that never reads its response keeps its connection until the system closes it.
- /proc: Relay reads its own addresses from `ifconfig`. Load tests omit the CPU time of exited processes, and report
  resident memory.
- `memfd_create`: TLS keys pass through a temporary file that only Relay's user can read.
- `RLIMIT_DATA`: The schema validator has a CPU time limit but no memory limit.
- An fsync(2) that flushes the drive: Relay and the embedded server use `F_FULLFSYNC`, so commits are slower.
"""
