# What ComposeComparisonIT observes for each row of the table in docs/guides/migrate-from-compose.md.
# Each regular expression matches a difference, "PROJECT/SERVICE: ASPECT: COMPOSE => SKEP", or a warning of skep apply.
No `restart`:
  - 'exits/default-(success|failure): runs: 1 => many'
Restarted containers:
  - 'exits/\S+ kept: /tmp/mark => none'
  - 'exits/always: kept: /anonymous/mark /named/mark /tmp/mark => /anonymous/mark /named/mark'
Unhealthy containers:
  - 'exits/unhealthy: runs: 1 => many'
Missing external volume:
  - 'failures/missing-volume: start: external volume "missing" not found => runs'
  - 'warning: no node reports the external volume missing, .*'
Missing host directory:
  - 'failures/missing-directory: start: runs => .*bind source path does not exist.*'
Volume or network in several files:
  - 'services/merged: source /merged: name-in-base-file => services_merged'
  - "warning: this definition of 'merged' drops 'name' .*"
Project files, secrets, and configs:
  - '\S+ mount \S+ (ro|none) => tmpfs ro,.*'
Writable project directories:
  - '(directories|forge|photos)/\S+ source \S+ (/\S+ rprivate|none) => \1_[a-z-]+-[0-9a-f]{8}'
Names with dots:
  - 'names/\S+ networks: names_back\.end => names_back-end'
Modes of secrets and configs:
  - '\S+ mode /run/secrets/\S+ -rw-r--r-- 0:0 => -r--r--r-- 0:0'
  - '\S+/files: mode /etc/settings.conf: -rw-r--r-- 0:0 => -r-------- 1000:1001'
Reservations and placement:
  - '\S+ HostConfig.MemoryReservation: \d+ => none'
  - 'failures/(constraint|reservation|generic-resource): start: runs => "no suitable node .*'
  - 'warning: service failures_reservation would have no eligible node.*'
Client addresses:
  - '\S+ client address at port (?!18084)\S+ preserved => replaced'
  - '\S+ networks: (.*) => (ingress \1|\1 ingress)'
Port ranges:
  - 'services/web: port 18082-18083: 1 local, 1 remote => 2 local, 2 remote'
  - 'warning: all 2 ports of this range are published.*'
Service addresses:
  - '\S+ (own name: local address => other address|name migrate: none => migrate)'
Container names:
  - '\S+ container name: /\S+ => /\S+\.\d\.\w{25}'
  - '\w+/(\S+): name \w+-\1-1: \1 => none'
  - "warning: 'containers-plain-1' is a container name of docker compose .*"
Links:
  - 'services/db: name database: none => db'
  - 'cloud/(db|cron): name mysql: none => db'
  - 'services/web: name db.example.test: db => none'
  - 'services/web: name legacy: \S+ => none'
  - "warning: connections from 'web' to 'db.example.test' might not reach 'db'.*"
  - "warning: 'external_links' of 'web' is ignored: connections to the alias of a link fail.*"
Interface settings:
  - '\S+ Config.MacAddress: \S+ => 02:42:0a:\S+'
  - '\S+ requested (MAC|link-local) address: yes => none'
  - 'services/outside: interface: front0 with MTU 1500 => eth0 with MTU 1450'
  - 'failures/ipv6-address: start: user specified IP address .* => runs'
  - "warning: 'ipv6_address' of 'default' is ignored: .* connections to this address fail"
MTU:
  - '\S+ interface: eth0 with MTU 1500 => eth0 with MTU 1450'
Name servers:
  - '\S+ HostConfig.Dns: (none => \[10[.\d]+\]|\[127.0.0.1\] => \[10[.\d]+, 127.0.0.1\])'
  - '\S+ HostConfig.DnsOptions: none => \[timeout:5\]'
  - '\S+ resolver options: ndots:0 => timeout:5 ndots:0'
Shell syntax in `command`:
  - '\S+/operator: Config.Cmd: \[skep-pause\] => \[skep-pause, &&, echo\]'
  - '\S+/comment: Config.Cmd: \[skep-pause, a.b, #c\] => \[skep-pause, a.b\]'
  - "warning: the command does not run in a shell, so '&&' is passed as an argument.*"
  - "warning: the text after '#' is treated as a comment.*"
Placeholders:
  - '\S+/process: variable TEMPLATE: =\{\{.Service.Name\}\} => =containers_process'
Image tags:
  - '\S+ Config.Image: (\S+) => \1@sha256:ID'
  - 'services/built: Config.Image: services-built => skep.invalid/services-built:\w+-ID'
Log size:
  - '\S+ HostConfig.LogConfig.Config.max-(file: none => 3|size: none => 10485760)'
Container metadata:
  - '\S+ label com\.docker\.compose\.\S+ .* => none'
  - '\S+ label (com\.docker\.(swarm|stack)|dev\.skep)\.\S+ none => .*'
  - '\S+ Config.AttachStd(out|err): true => none'
  - '\S+ Config.StopTimeout: none => 10'
  - '\S+ Config.ExposedPorts: .*'
  - '\S+ HostConfig.RestartPolicy.(Name: \S+ => no|MaximumRetryCount: \d => none)'
