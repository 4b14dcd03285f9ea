services:
  gitlab:
    image: gitlab/gitlab-ce:17.3.1-ce.0
    hostname: git.example.org
    environment:
      GITLAB_OMNIBUS_CONFIG: |
        external_url 'https://git.example.org'
        from_file('/omnibus_config.rb')
    ports: ["2222:22"]
    volumes: ["etc:/etc/gitlab", "log:/var/log/gitlab", "data:/var/opt/gitlab"]
    configs: [{source: omnibus, target: /omnibus_config.rb}]
    secrets: [root_password]
    healthcheck: {test: [CMD, /opt/gitlab/bin/gitlab-healthcheck, --fail], interval: 60s, timeout: 30s, retries: 5, start_period: 200s}
    deploy: {resources: {limits: {memory: 8g}, reservations: {cpus: "0.5", memory: 256m}}}
  runner:
    image: gitlab/gitlab-runner:alpine
    deploy: {mode: replicated, replicas: 4}
volumes: {etc: {}, log: {}, data: {driver: local, driver_opts: {type: tmpfs, device: tmpfs, o: "size=100m"}}}
configs: {omnibus: {file: ./omnibus.rb}}
secrets: {root_password: {file: ./pw}}
