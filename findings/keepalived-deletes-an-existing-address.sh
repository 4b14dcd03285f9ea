#!/usr/bin/env bash
# At startup, keepalived deletes an address that it did not add, even for an instance that is in the fault state.
#
# Affects keepalived 2.2.7 and 2.3.3, which treat the address as left over from a crash.
# Workaround: omit an instance from the configuration, instead of disabling it with a track file.
#
# Expected: a disabled instance does not change the host.
# Observed: the administrator's address is deleted.
# Requires root and keepalived. Runs in its own network namespace. Fails if the behavior changes.
set -euo pipefail
[ "${1:-}" = isolated ] || exec unshare --net bash "$0" isolated

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
ip link add lan up type veth peer name switch
ip link set switch up
ip address add 10.99.0.1/24 dev lan
ip address add 10.99.0.100/32 dev lan

echo 1 > "$work/disabled"
cat > "$work/config" << END
track_file disabled {
  file $work/disabled
}
vrrp_instance example {
  interface lan
  virtual_router_id 1
  virtual_ipaddress {
    10.99.0.100/32
  }
  track_file {
    disabled weight 0
  }
}
END
timeout 3 keepalived --vrrp --dont-fork --no-syslog --log-console \
  --use-file "$work/config" --pid "$work/parent" --vrrp_pid "$work/child" 2> "$work/log" || true

grep FAULT "$work/log"
if [ -n "$(ip address show to 10.99.0.100)" ]; then
  echo 'The address still exists.' >&2
  exit 1
fi
