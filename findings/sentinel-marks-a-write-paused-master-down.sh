#!/bin/sh
# CLIENT PAUSE WRITE makes Redis Sentinel mark a master as down, although the master still responds to PING.
#
# Affects Redis 7.0.15 and 8.8.0.
# Requires root and micromamba. The expected result was a healthy master, because Redis
# recommends this mode for a controlled failover, and it permits PING. It blocks PUBLISH, though, and Sentinel sends its
# pings behind its hello messages on one connection. examples/redis-sentinel stops writes with min-replicas-to-write.
#
# Observed:
#   config set min-replicas-to-write 9: PONG status=ok
#   client pause 60000 write: PONG status=sdown
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create --quiet --yes --prefix "$work/tools" --channel conda-forge redis-server=8.8.0 >/dev/null
export PATH="$work/tools/bin:$PATH"

# The servers end with the PID namespace.
seen=$(timeout -s KILL 60 unshare --net --pid --kill-child sh -c '
  ip link set lo up
  printf "sentinel monitor main 127.0.0.1 6379 2\nsentinel down-after-milliseconds main 3000\n" >sentinel.conf
  redis-server >/dev/null &
  redis-server sentinel.conf --sentinel >/dev/null &
  for command in "config set min-replicas-to-write 9" "client pause 60000 write"; do
    until redis-cli $command >/dev/null 2>&1; do sleep 0.1; done
    sleep 10
    echo "$command: $(redis-cli ping) $(redis-cli -p 26379 info sentinel | grep -o "status=[a-z]*")"
  done')
echo "$seen"
[ "$seen" = "config set min-replicas-to-write 9: PONG status=ok
client pause 60000 write: PONG status=sdown" ]
