apiVersion: 1

providers:
  - name: relay
    type: file
    # Changes made in the UI would be lost with the container. Edit the dashboard file instead.
    allowUiUpdates: false
    disableDeletion: true
    options:
      path: /etc/grafana/dashboards
