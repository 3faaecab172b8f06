"""The parts of the AWS transports that do I/O."""
