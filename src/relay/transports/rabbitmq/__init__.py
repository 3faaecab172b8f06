"""Publish to a RabbitMQ exchange."""
