#!/usr/bin/env bash
# Without CAP_SETGID, keepalived does not run a health check script, but reports that it succeeded.
#
# Affects keepalived 2.2.7, even if the script's user is the one that keepalived runs as.
# Workaround: keep the capability, and let the script enable the instance through a track file.
#
# Expected: the check fails, because its command is `false`.
# Observed: "Couldn't setgroups", followed by "VRRP_Script(check) succeeded".
# Requires root and keepalived. Runs in its own network namespace. Fails if the behavior changes.
set -euo pipefail
[ "${1:-}" = isolated ] || exec unshare --net bash "$0" isolated

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
ip link add lan up type veth peer name switch
ip link set switch up
ip address add 10.99.0.1/24 dev lan

cat > "$work/config" << END
vrrp_script check {
  script /usr/bin/false
  user root
  init_fail
}
vrrp_instance example {
  interface lan
  virtual_router_id 1
  virtual_ipaddress {
    10.99.0.100/32
  }
  track_script {
    check
  }
}
END
timeout 3 setpriv --bounding-set -setgid keepalived --vrrp --dont-fork --no-syslog --log-console \
  --use-file "$work/config" --pid "$work/parent" --vrrp_pid "$work/child" 2> "$work/log" || true

grep 'VRRP_Script(check) succeeded' "$work/log"
