# prometheus --config.file examples/monitoring/prometheus.yaml
global: {scrape_interval: 15s, evaluation_interval: 15s}
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: lanternist
    # authorization: {credentials_file: /run/secrets/lanternist-token}   # a key with the scope monitor, or http.token
    static_configs:
      - targets: ["localhost:8080"]   # the demo listens on port 8090
