"""The customer portal: server-rendered pages on which an organization's customers manage their own webhooks."""
