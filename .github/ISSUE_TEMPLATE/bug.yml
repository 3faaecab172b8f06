name: Bug report
description: Relay does not behave as its manual says
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >-
        This report is public. Remove keys, secrets, private URLs and payloads from it.
        To report a vulnerability, use **Report a vulnerability** on the **Security** tab instead.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: The commands or requests, and any settings that you changed.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `relay --version`. If you use a client, add its language and version.
    validations:
      required: true
  - type: input
    id: installation
    attributes:
      label: How do you run Relay?
      description: For example, `relay up`, Compose, systemd or Helm. Add the operating system and the PostgreSQL version.
  - type: textarea
    id: output
    attributes:
      label: Logs and diagnostics
      description: Relevant logs, and the output of `relay doctor`. For a delivery problem, add the output of `relay events show`.
      render: text
