"""Wait until commits have reached a quorum of servers."""
