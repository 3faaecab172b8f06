apiVersion: v2
name: relay
description: Send and receive webhooks, with a receipt for every event
type: application
version: 0.15.0
appVersion: 0.15.0
kubeVersion: ">=1.21.0-0"
