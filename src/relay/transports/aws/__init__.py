"""Deliver to SQS, SNS, EventBridge, Kinesis and S3 through their HTTP APIs."""
