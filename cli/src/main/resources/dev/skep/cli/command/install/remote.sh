# The functions that the CLI calls over SSH, in addition to those of install.sh. They run as root.
# shellcheck shell=sh disable=SC2154

skep() { "$(skep_home)/bin/skep" --socket "$(setting socket /run/skep/skep.sock)" "$@"; }

# Passes $1 on standard input, so that it does not appear in the process list.
skep_with_secret() { printf '%s\n' "$1" | (shift && skep "$@"); }

skep_json() { # Prints a JSON response without warnings. After a failure, it repeats the query to print the error.
  response=$(skep "$@" --output json 2> /dev/null) || [ -n "$response" ] || response=$(skep "$@" --output json)
  printf '%s\n' "$response"
}

daemon_info() { # Prints the daemon's status as one line of JSON, or an empty line if it does not respond.
  skep info --output json 2> /dev/null | tr -d '\n'
  echo
}

bound_ports() { # Prints the ports of the protocol $1 whose sockets have the state $2. See proc_net(5).
  cat "/proc/net/$1" "/proc/net/${1}6" 2> /dev/null | awk -v state="$2" '$4 == state { sub(/.*:/, "", $2); print $2 }' |
    sort -u | while read -r port; do echo "$((0x$port))/$1"; done
}

configured_port() { setting "$1" '' | sed -n 's/.*:\([0-9][0-9]*\)$/\1/p' | grep . || echo "$2"; }

node_certificate() { # Prints the node's certificate in Base64. A locked manager's is readable too.
  sed -n '/BEGIN CERTIFICATE/,$p; /END CERTIFICATE/q' "$(setting data-dir /var/lib/skep)/member/node.pem" 2> /dev/null |
    sed /-----/d | tr -d '\r\n'
}

unlock_key() { skep swarm unlock-key --quiet 2> /dev/null || true; } # Prints nothing unless this is an unlocked manager.

# Responds to the challenge $1, as HostIdentity describes. It needs only files and commands that skep 0.1 has.
prove_identity() {
  echo "signature=$(printf %s "$1" |
    openssl dgst -sha256 -sign "$(setting data-dir /var/lib/skep)/member/node.pem" 2> /dev/null | base64 | tr -d '\n')"
  echo "key-digest=$(printf %s%s "$1" "$(unlock_key)" | sha256sum | cut -c -64)"
}

# A floating address leaves the host during a drain, and would lead the next login to another node. HostAddress
# describes how to recognize one.
reject_floating_login() {
  address=$(echo "$ssh_connection" | awk '{ print $3 }')
  if ip -o address show to "$address" 2> /dev/null |
    grep -qE '/32 scope host dynamic|/128 .*nodad .*deprecated dynamic .*noprefixroute'; then
    fail "$address is a floating address, which $(uname -n) currently holds; specify the host's own SSH address"
  fi
}

facts() { # Prints the KEY=VALUE lines that HostFacts reads. Changes nothing.
  reject_floating_login
  check | sed 's/^/problem=/'
  usable_formats | sed 's/^/format=/'
  { bound_ports tcp 0A; bound_ports udp 07; } | sed 's/^/bound=/'
  # Skip the devices of container runtimes.
  ip -o -4 address show up scope global 2> /dev/null |
    awk '$2 !~ /^(docker|br-|skep|virbr|cni|flannel|veth)/ { sub(/\/.*/, "", $4); print "address=" $2 " " $4 }'
  echo "$ssh_connection" | awk '{ print "ssh-address=" $3 }'
  echo "hostname=$(uname -n)"
  echo "architecture=$(architecture)"
  echo "socket=$(setting socket /run/skep/skep.sock)"
  echo "manager-port=$(configured_port listen-addr 2377)"
  echo "manager-port=$(configured_port raft-addr 7946)"
  if has_engine; then echo 'engine=true'; fi
  if is_engine_stopped; then echo 'engine-stopped=true'; fi
  if has_previous_files; then echo 'previous-files=true'; fi
  if [ -d "$(setting data-dir /var/lib/skep)/member" ]; then echo 'member=true'; fi
  echo "destroyed-cluster=$(cat "$(setting data-dir /var/lib/skep)/member/destroyed" 2> /dev/null)"
  # A container has the boot ID of its host, so add the start time of its first process. See proc_pid_stat(5).
  echo "boot=$(cut -c -8 /proc/sys/kernel/random/boot_id)-$(sed 's/.*) //' /proc/1/stat | cut -d ' ' -f 20)"
  echo "certificate=$(node_certificate)"
  echo "daemon=$(daemon_info)"
}

# Prints each ADDRESS:PORT argument that this host cannot reach. A refused connection shows that the port is reachable.
unreachable() {
  has bash || return 0
  for target in "$@"; do
    # shellcheck disable=SC2016
    { error=$(timeout 4 bash -c 'exec 4<> "/dev/tcp/$0/$1"' "${target%:*}" "${target##*:}" 2>&1) ||
      case $error in *refused*) ;; *) echo "$target" ;; esac } &
  done
  wait
}

is_staged() {
  # The installation of an interrupted command may still be running, and deletes the archive when it ends.
  lock
  if matches_checksum "$staging/$1" "$2"; then echo true; fi
}

receive() { # Saves the upload as the archive $1, if it has the checksum $2. Its size is $3 bytes.
  rm -rf "${staging:?}"/*
  mkdir -p "$staging"
  partial=$staging/partial.$$
  trap 'rm -f "$partial"' EXIT
  quietly dd of="$partial" bs=64k count="$3" iflag=count_bytes,fullblock status=none <&3
  matches_checksum "$partial" "$2" || fail "the copy of $1 does not match its checksum"
  mv "$partial" "$staging/$1"
}

validate_staged() {
  lock
  validate "$staging/$1"
}

prepare() {
  lock
  install_dependencies
  grant_access "$login_user"
}

install_staged() { # $1 is the name of the archive, and $2 is the unlock key if the cluster uses autolock.
  lock
  install_archive "$staging/$1"
  if [ -n "${2:-}" ] && [ "$(skep info --format '{{.Swarm.LocalNodeState}}')" = locked ]; then
    skep_with_secret "$2" swarm unlock
  fi
  rm -f "$staging/$1"
}

lock_maintenance() { # The command of an interrupted run may still be running.
  exec 8> /run/skep-maintenance.lock
  flock -w 300 8 || fail "an earlier maintenance command is still running on this host; see $maintenance_log"
}

# Runs the Base64-encoded shell command $1, and prints the end of its output. The output goes to a file, so that the
# command survives the loss of the SSH connection. $2 is true if a reboot follows.
run_command() {
  lock_maintenance
  (umask 077 && : > "$maintenance_log")
  status=0
  sh -ec "$(echo "$1" | base64 -d)" > "$maintenance_log" 2>&1 3<&- 8>&- || status=$?
  output=$(tail -n 15 "$maintenance_log" | tail -c 4096)
  [ $status = 0 ] || fail "the command exited with code $status; its full output is in $maintenance_log on the host
$output"
  if [ "$2" != true ] && { [ -e /run/systemd/shutdown/scheduled ] || [ "$(systemctl is-system-running)" = stopping ]; }; then
    fail 'the command has requested a shutdown; to reboot the hosts one at a time, use --reboot instead'
  fi
  printf '%s\n' "$output"
}

schedule_reboot() { # The delay lets the response reach the CLI.
  lock_maintenance
  lock
  quietly systemd-run --on-active=1 --timer-property=AccuracySec=100ms systemctl reboot
}

named_volumes() { # Prints nothing if the engine is unavailable. An anonymous volume has a name of 64 hexadecimal digits.
  is_engine_stopped && return
  timeout 20 docker --host "$(setting engine unix:///var/run/docker.sock)" volume ls --quiet 2> /dev/null |
    grep -vE '^[0-9a-f]{64}$' || true
}

stop_for_purge() { # Records the cluster ID $1, because a stopped daemon cannot report it to a repeated command.
  member=$(setting data-dir /var/lib/skep)/member
  [ -d "$member" ] || return 0
  lock
  echo "$1" > "$member/destroyed"
  if systemctl cat skepd > /dev/null 2>&1; then quietly systemctl stop skepd; fi
}

purge() {
  lock
  uninstall --purge
}
