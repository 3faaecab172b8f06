"""Send records to Kafka over Relay's own connections. aiokafka only encodes, decodes and computes SCRAM proofs.

Its producer is unsuitable: it opens its own sockets, lets brokers create topics, hides the causes of errors, fails a
whole batch for one oversized record, and can write a record after its send was canceled.
"""
