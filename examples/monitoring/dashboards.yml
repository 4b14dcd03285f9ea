# Grafana provisioning file that loads the dashboards at startup.
apiVersion: 1
providers:
  - name: skep
    type: file
    options:
      path: /etc/grafana/dashboards
