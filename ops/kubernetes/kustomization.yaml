# A Kustomize base for Relay. See "Kubernetes" in Relay's manual for the images and the Secret that it needs.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - gateway.yaml
  - dispatcher.yaml
configMapGenerator:
  # The settings of every Relay process. Add your own in an overlay, with `behavior: merge`.
  - name: relay
    literals:
      - DATABASE_URL_FILE=/etc/relay/database-url
      - RELAY_SECRET_KEYS_FILE=/etc/relay/secret-keys
      - RELAY_SHUTDOWN_DELAY_SECS=10
