"""The egress policy, which protects against server-side request forgery (SSRF)."""
