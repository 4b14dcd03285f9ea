#!/bin/sh
# Redis Sentinel promotes a restarted replica that has not reached its master since the restart, however old its data is.
#
# Affects Redis 7.0.15 and 8.8.0.
# Requires root and micromamba. The expected result was no failover, because Sentinel's
# documentation excludes a replica that has been disconnected for more than ten times down-after-milliseconds, plus the
# time for which the master has been down. A restarted replica reports -1 as that duration, which passes the check. The
# returning master then copies the old data. examples/redis-sentinel gives a replica the priority 0 until it is in sync.
#
# Observed:
#   master_link_down_since_seconds:-1
#   value on the former master: old
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create --quiet --yes --prefix "$work/tools" --channel conda-forge redis-server=8.8.0 >/dev/null
export PATH="$work/tools/bin:$PATH"

# The servers end with the PID namespace.
seen=$(timeout -s KILL 120 unshare --net --pid --kill-child sh -c '
  ip link set lo up
  start() { mkdir -p $1; redis-server --dir $1 --appendonly yes --repl-diskless-sync-delay 0 --port "$@" >/dev/null & }
  await() { until redis-cli -p $1 $2 2>&1 | grep -q "$3"; do sleep 0.1; done; }
  start 7001; await 7001 "set key old" OK
  start 7002 --replicaof 127.0.0.1 7001; await 7002 "get key" old
  printf "sentinel monitor main 127.0.0.1 7001 1\nsentinel down-after-milliseconds main 1000\n" >sentinel.conf
  echo "sentinel failover-timeout main 3000" >>sentinel.conf
  redis-server sentinel.conf --sentinel >/dev/null &
  await 26379 info slaves=1
  await 7002 info aof_rewrite_in_progress:0
  redis-cli -p 7002 shutdown
  await 7001 "set key new" OK
  sleep 20
  redis-cli -p 7001 shutdown
  start 7002 --replicaof 127.0.0.1 7001; await 7002 ping PONG
  redis-cli -p 7002 info | grep -o "master_link_down_since_seconds:[-0-9]*"
  await 7002 info role:master
  start 7001; await 7001 info master_link_status:up
  echo "value on the former master: $(redis-cli -p 7001 get key)"')
echo "$seen"
[ "$seen" = "master_link_down_since_seconds:-1
value on the former master: old" ]
