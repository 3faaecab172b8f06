apiVersion: 1

datasources:
  - name: Prometheus
    uid: relay-prometheus
    type: prometheus
    access: proxy
    url: http://prometheus:9090
    isDefault: true
    editable: false
    jsonData:
      httpMethod: POST
      timeInterval: 5s # Must match the scrape interval. Rates span at least four intervals.
