"""Deliver events to an Apache Kafka topic."""
