# The fixture of ManifestRoundTripTest. The documents of each kind must together set every property of its schema.
# Use values other than the defaults, in the form in which they are exported. The test replaces each @NAME@ with PEM text.
apiVersion: skep.dev/v1
kind: Cluster
metadata: {name: default, labels: {site: north}}
spec:
  heartbeatPeriod: 1s500ms
  missedHeartbeats: 4
  taskHistoryLimit: 0
  addressPools: [10.0.0.0/8]
  subnetSize: 24
  certificateExpiry: 720h
  encryptNetworks: true
  autoRebalance: true
  drainTimeout: 30m
  logLimit: 2g
  dashboard: {enabled: true, port: 9443, hosts: [skep.example.com], tlsCertificate: dashboard-crt, tlsKey: dashboard-key}
---
apiVersion: skep.dev/v1
kind: Secret
metadata: {name: dashboard-crt}
spec: {content: "@CERTIFICATE@"}
---
apiVersion: skep.dev/v1
kind: Secret
metadata: {name: dashboard-key}
spec: {content: "@KEY@"}
---
apiVersion: skep.dev/v1
kind: Node
metadata: {name: node-2, labels: {rack: "07", spare: ""}}
spec: {availability: pause, role: worker, dedicated: gpu}
---
apiVersion: skep.dev/v1
kind: Network
metadata: {name: shared, labels: {team: a}}
spec:
  driver: overlay
  attachable: true
  internal: true
  ipv6: false
  options: {encrypted: "", com.docker.network.driver.mtu: "1400"}
  subnets: [10.9.0.0/16]
  gateways: [10.9.0.254]
  ranges: [10.9.4.0/24]
---
apiVersion: skep.dev/v1
kind: Secret
metadata: {name: from-file, labels: {team: a}}
spec: {file: ./content.txt, templateDriver: golang}
---
apiVersion: skep.dev/v1
kind: Secret
metadata: {name: from-variable}
spec: {environment: HERE}
---
apiVersion: skep.dev/v1
kind: Secret
metadata: {name: text}
spec: {content: hunter2}
---
apiVersion: skep.dev/v1
kind: Secret
metadata: {name: binary}
spec: {base64: AAEC/w==}
---
apiVersion: skep.dev/v1
kind: Config
metadata: {name: from-file, labels: {team: a}}
spec: {file: ./content.txt}
---
apiVersion: skep.dev/v1
kind: Config
metadata: {name: from-variable}
spec: {environment: HERE}
---
apiVersion: skep.dev/v1
kind: Config
metadata: {name: text}
spec: {content: "  slot {{.Task.Slot}} costs $5 \n\n---\n\tgrüß\n\n", templateDriver: golang}
---
apiVersion: skep.dev/v1
kind: Config
metadata: {name: binary}
spec: {base64: AAEC/w==}
---
apiVersion: skep.dev/v1
kind: Policy
metadata: {name: limits, labels: {team: a}}
spec:
  message: "Use at most half a CPU:\nset deploy.resources.limits.cpus"
  enforce: warn
  appliesTo: {tier: prod}
  schema:
    properties:
      user: {enum: ["1000", null]}
      deploy: {properties: {resources: {properties: {limits: {properties: {cpus: {maximum: 0.5}}}}}}}
---
apiVersion: skep.dev/v1
kind: Notification
metadata: {name: chat, labels: {team: a}}
spec:
  url: https://127.0.0.1:1/{{secret:text}}
  kinds: [gitsource, service]
  names: ["shop_*"]
  reasons: ["Update*"]
  headers: {Authorization: "Bearer {{secret:text}}"}
  signingKey: binary
  ca: "@CA@"
  body: {text: "{{name}}: {{message}}", priority: 2, silent: true, tags: []}
---
apiVersion: skep.dev/v1
kind: Notification
metadata: {name: mail}
spec:
  alerts: true
  email:
    host: 127.0.0.1
    port: 1
    tls: implicit
    username: skep
    password: text
    from: skep@example.com
    to: [ops@example.com]
---
apiVersion: skep.dev/v1
kind: Notification
metadata: {name: monitor}
spec:
  heartbeat: {url: "https://127.0.0.1:1/{{secret:text}}", interval: 30s, ca: "@CA@"}
---
apiVersion: skep.dev/v1
kind: GitSource
metadata: {name: over-https, labels: {team: a}}
spec:
  url: https://127.0.0.1:1/shop.git
  ref: {branch: "1.0"}
  path: deploy/prod
  interval: 1m30s
  timeout: 10m
  prune: true
  suspend: true
  selfHeal: true
  set: production
  variables: {TAG: "1.10", EMPTY: ""}
  profiles: [debug]
  relativeMounts: volume
  resolveImage: never
  role: deployer
  stacks: ["blog*"]
  grants: [bind-mounts]
  domains: ["*.example.com"]
  quota: {tasks: 50, cpus: "2.5", memory: 8g, stored: 16m}
  credentials: {username: bot, token: text, ca: "@CA@"}
  allowedSigners: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA ops]
  webhookSecret: binary
  reportStatus: {provider: gitlab, token: text, apiUrl: "https://127.0.0.1:1/api/v4", context: prod, ca: "@CA@"}
---
apiVersion: skep.dev/v1
kind: GitSource
metadata: {name: over-ssh}
spec:
  url: ssh://git@127.0.0.1:1/shop.git
  ref: {tag: v1}
  credentials: {sshKey: text, knownHosts: "127.0.0.1 ssh-ed25519 AAAA"}
---
apiVersion: skep.dev/v1
kind: GitSource
metadata: {name: pinned}
spec:
  url: https://127.0.0.1:1/shop.git
  ref: {commit: "1234567890123456789012345678901234567890"}
---
apiVersion: skep.dev/v1
kind: Backup
metadata: {name: to-s3, labels: {team: a}}
spec:
  schedule: 30 2 29 2 *
  timezone: Europe/Berlin
  suspend: true
  repository:
    url: s3:https://127.0.0.1:1/bucket
    secrets: {password: text, accessKeyId: from-file, secretAccessKey: binary}
    region: eu-1
    ca: "@CA@"
  volumes: ["*_data"]
  exclude: ["*.tmp"]
  cluster: {recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]}
  retention: {last: 1, hourly: 2, daily: 3, weekly: 4, monthly: 5, yearly: 6}
  verify: {schedule: 30 4 29 2 *}
  timeout: 1h30m
  image: restic/restic:0.17.0
---
apiVersion: skep.dev/v1
kind: Backup
metadata: {name: to-sftp}
spec:
  repository:
    url: sftp:backup@127.0.0.1:/srv/restic
    secrets: {password: text, sshKey: binary}
    knownHosts: "127.0.0.1 ssh-ed25519 AAAA"
  volumes: ["*_data"]
---
apiVersion: skep.dev/v1
kind: Ingress
metadata: {name: default, labels: {team: a}}
spec:
  image: haproxy:3.0
  placement: {constraints: [node.role == manager]}
  httpPort: 8080
  httpsPort: 8443
  trustedProxies: [192.0.2.0/24]
  proxyProtocol: [10.30.0.0/24]
  accessLog: true
  persistConfig: true
  acme:
    directory: "https://127.0.0.1:1/directory"
    email: ops@example.com
    ca: "@CA@"
    selfCheck: false
    dns:
      provider: rfc2136
      hosts: ["*.example.com", example.com]
      environment: {RFC2136_NAMESERVER: 127.0.0.1, RFC2136_TTL: "5"}
      secrets: {RFC2136_TSIG_SECRET: text}
      resolvers: ["[::1]:53"]
      image: lego:4
---
apiVersion: skep.dev/v1
kind: FloatingAddress
metadata: {name: front, labels: {team: a}}
spec:
  address: fd00::50
  interface: eth1
  placement: {constraints: [node.labels.edge == true]}
  onMove:
    image: dns-tools:1
    command: [sh, -c, 'update "$ZONE" "${TOKEN}"']
    environment: {ZONE: example.com, TTL: "5"}
    secrets: {TOKEN: text}
    timeout: 30s
---
apiVersion: skep.dev/v1
kind: Stack
metadata: {name: shop}
spec:
  services:
    web:
      image: web:1
      environment: {PRICE: 5$$, PLACE: "${HERE}"}
      ports: ["8000:80"]
      networks: [default, shared]
      secrets: [key, token, text]
      configs: [motd, renamed, place, page, {source: text, target: /template}]
  networks:
    shared: {external: true}
  secrets:
    key: {file: ./content.txt}
    token: {environment: HERE}
    text: {external: true}
  configs:
    motd: {content: "costs $$5, $${HERE} is ${HERE}\n"}
    renamed: {name: banner, content: welcome}
    place: {environment: HERE}
    page: {file: ./content.txt}
    text: {external: true}
    unused: {content: unused}
---
apiVersion: skep.dev/v1
kind: Stack
metadata: {name: wiki}
file: [wiki.yml]
---
apiVersion: skep.dev/v1
kind: IdentityProvider
metadata: {name: company, labels: {team: ops}}
spec:
  issuer: https://127.0.0.1:1/realms/acme
  clientId: skep
  clientSecret: text
  ca: "@CA@"
  scopes: [email, groups]
  renewInterval: 1m
  rules:
    - {name: admins, claims: {groups: [ops, sre], email: ["*@example.com"]}, role: admin, createTokens: true}
    - name: previews
      audience: https://skep.example.com
      claims: {repository_id: ["4711"], ref_protected: ["true"]}
      role: deployer
      stacks: [pr-*]
      grants: [host-ports]
      domains: ["*.example.com"]
      quota: {tasks: 10, memory: 2g}
