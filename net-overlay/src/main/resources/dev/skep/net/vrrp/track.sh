#!/bin/sh
# Does the work that must continue while skepd is down, and that must end when keepalived is killed or frozen.
# RuntimeFiles describes the files.
#
#   tick      keepalived runs this every second. It renews the held addresses, and selects the priorities.
#   changed   keepalived runs this after a state change. It does the same, and notifies skepd.
#   met ID    keepalived runs this when a holder receives another holder's advertisement.
#   release   skepd runs this after keepalived has ended. It removes the addresses that remain.
set -fu
PATH=$PATH:/usr/sbin:/usr/bin:/sbin:/bin
cd "${0%/*}" || exit
exec 2>> keepalived.log

# In seconds. An address survives three missed renewals.
lifetime=5
# The seconds without a heartbeat after which skepd counts as restarting, and as failed.
restarting=3
failed=60
# The seconds for which a node has the lowest priority after it could not configure an address.
backoff=60
max_log_bytes=262144

# A file that is overwritten in place is never empty.
write_number() {
  [ -e "$1" ] && read -r current < "$1" && [ "$current" = "$2" ] && return
  printf '%-11s\n' "$2" 1<> "$1"
}

read_markers() {
  markers=$(ip -4 -oneline address show dev skep-vrrp)
}

holds() {
  case $markers in *" $marker/32 "*) return 0 ;; esac
  return 1
}

remove() {
  [ "$address" = - ] || ip address delete "$address" dev "$device"
}

renew() {
  case $address in
    -) return ;;
    *:*) set -- nodad noprefixroute preferred_lft 0 ;;
    *) set -- scope host preferred_lft $lifetime ;;
  esac
  if error=$(ip address replace "$address" dev "$device" valid_lft $lifetime "$@" 2>&1); then
    [ ! -e "error-$id" ] || rm -f "error-$id"
  else
    echo "$now cannot configure ${address%/*} on interface $device: $error" > "error.$$"
    mv "error.$$" "error-$id"
  fi
  # keepalived may have released the address in the meantime. It removes the marker first.
  read_markers && ! holds && remove
}

select_priority() {
  [ $((now - heartbeat)) -le $restarting ] || shift 2
  [ $((now - heartbeat)) -le $failed ] || shift 2
  ! holds || shift
  if [ -e "error-$id" ] && read -r since _ < "error-$id"; then
    [ "$1" -lt 0 ] || set -- 0
    [ $((now - since)) -le $backoff ] || rm -f "error-$id"
  fi
  write_number "priority-$id" "$1"
}

if [ "$1" = met ]; then
  : > "events/met-$2"
  exit
fi

IFS=. read -r now _ < /proc/uptime
read -r heartbeat < heartbeat
read_markers || exit
while read -r id marker address device priorities; do
  if [ "$1" != release ]; then
    ! holds || renew
    # shellcheck disable=SC2086
    select_priority $priorities
  elif holds; then
    remove
    ip address delete "$marker/32" dev skep-vrrp
  fi
done < instances

case $1 in
  changed) : > events/changed ;;
  tick)
    write_number tick "$now"
    write_number disabled 0
    if [ $((now % 5)) = 0 ] && [ "$(wc -c < keepalived.log)" -gt $max_log_bytes ]; then
      tail -c $max_log_bytes keepalived.log > keepalived.log.1
      true > keepalived.log
    fi
    ;;
esac
exit 0
