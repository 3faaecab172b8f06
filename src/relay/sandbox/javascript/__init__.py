"""The child process that runs transformation scripts. Its parent imports only `messages`."""
