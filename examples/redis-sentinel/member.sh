# Runs one member, which consists of a Redis server and a Sentinel. The arguments are a function and its arguments.

members=(redis-1 redis-2 redis-3)
REDISCLI_AUTH=$(</run/secrets/password)
export REDISCLI_AUTH

# Both send a command to the member $1.
server() { timeout 2 redis-cli --raw -h "$@" 2>/dev/null | tr -d '\r'; }
sentinel() { server "$1" -p 26379 sentinel "${@:2}"; }

# Succeeds if a line of the replication status of the member $1 matches $2.
reports() { server "$1" info replication | grep -Eqx "$2"; }

# Prints "EPOCH MASTER" for each Sentinel that responds, with the latest epoch first.
masters() {
  for member in "${members[@]}"; do
    sentinel "$member" master main | awk 'key == "ip" { name = $0 } key == "config-epoch" { print $0, name } { key = $0 }'
  done | sort -rn
}

fail() {
  echo "$1"
  exit 1
}

start() {
  umask 077
  trap 'kill $(jobs -p) 2>/dev/null; wait' EXIT
  trap 'exit 0' TERM
  start_sentinel
  find_master
  start_server
  # The server starts with priority 0, because Sentinel would otherwise promote it with outdated data.
  until reports localhost 'role:master|master_link_status:up' &&
    server localhost config set replica-priority 100 | grep -qx OK; do
    require_processes 2
  done
  require_processes 2
  wait -n
  fail 'the server or the Sentinel has exited'
}

# Pauses briefly, and exits unless $1 background processes are running.
require_processes() {
  sleep 0.2
  (($(jobs -rp | wc -l) == $1)) || fail 'the server or the Sentinel has exited'
}

# Sentinel keeps its state in its configuration file. To change a setting later, use SENTINEL SET.
start_sentinel() {
  [ -s /data/sentinel.conf ] || cat >/data/sentinel.conf <<END
requirepass "$REDISCLI_AUTH"
sentinel resolve-hostnames yes
sentinel announce-hostnames yes
sentinel announce-ip $HOSTNAME
sentinel monitor main ${members[0]} 6379 2
sentinel auth-pass main "$REDISCLI_AUTH"
sentinel down-after-milliseconds main 5000
sentinel failover-timeout main 15000
END
  redis-server /data/sentinel.conf --sentinel &
}

# Sets $master from a majority of the Sentinels. If they still name this member after a crash, they may be about to
# promote a replica, which would discard this member's new writes. It therefore waits for that failover.
find_master() {
  local views deadline=$((SECONDS + 90))
  while require_processes 1; do
    mapfile -t views < <(masters)
    master=${views[0]#* }
    if ((${#views[@]} * 2 <= ${#members[@]})); then
      deadline=$((SECONDS + 90))
    elif [ "$master" != "$HOSTNAME" ] || ! has_successor || ((SECONDS > deadline)); then
      return
    fi
  done
}

has_successor() {
  for member in "${members[@]}"; do
    [ "$member" != "$HOSTNAME" ] && reports "$member" 'role:master|slave_priority:100' && return
  done
}

start_server() {
  cat >/tmp/redis.conf <<END
requirepass "$REDISCLI_AUTH"
masterauth "$REDISCLI_AUTH"
dir /data
appendonly yes
replica-announce-ip $HOSTNAME
replica-priority 0
repl-diskless-sync-delay 0
# A master that is cut off stops accepting writes.
min-replicas-to-write 1
min-replicas-max-lag 5
END
  [ "$master" = "$HOSTNAME" ] || echo "replicaof $master 6379" >>/tmp/redis.conf
  redis-server /tmp/redis.conf &
}

# Succeeds if this member is the master, or a replica that the master can hand over to.
ready() {
  sentinel localhost ckquorum main | grep -q ^OK || fail 'the Sentinel has no quorum'
  master=$(sentinel localhost get-master-addr-by-name main | head -n 1)
  if [ "$master" = "$HOSTNAME" ]; then
    reports localhost role:master || fail 'the server is waiting for a failover'
  else
    reports localhost master_link_status:up || fail "the server is not in sync with $master"
    sentinel "$master" replicas main | awk '{ printf "%s%s", $0 == "name" ? "\n" : " ", $0 }' |
      grep -q " ip $HOSTNAME .* flags slave .* slave-priority 100 " || fail "$master cannot promote this replica yet"
  fi
}

# If this member is the master, makes a replica the master without losing a write.
hand_over() {
  until status=$(server localhost info replication) && [ -n "$status" ]; do
    [ -e /tmp/redis.conf ] || return 0
    sleep 0.2
  done
  grep -qx role:master <<<"$status" || return 0

  # Rejects all further writes. CLIENT PAUSE would also block the Sentinels, which would start a second failover.
  until server localhost config set min-replicas-to-write 999 | grep -qx OK; do sleep 0.2; done
  until offset=$(server localhost info replication | sed -n 's/^master_repl_offset://p' | grep .); do sleep 0.2; done

  # Sentinel can choose any replica, so all of them must have the last write.
  until server localhost info replication | awk -F 'offset=' -v offset="$offset" '
    /^slave.*state=online/ && $2 + 0 < offset + 0 { behind = 1 } END { exit behind || !NR }'; do
    sleep 0.1
  done

  # Requests one failover, and another only if Sentinel has aborted it.
  until state=$(sentinel localhost master main) && [ -n "$state" ] && ! grep -qx "$HOSTNAME" <<<"$state"; do
    if [ -n "$state" ] && ! grep -q failover_in_progress <<<"$state"; then
      has_successor || fail 'no replica can take over'
      sentinel localhost failover main
    fi
    sleep 0.2
  done
  while masters | grep -q " $HOSTNAME$"; do sleep 0.2; done
}

"$@"
