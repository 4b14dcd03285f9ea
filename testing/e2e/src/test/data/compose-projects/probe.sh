# Describes the container that it runs in, as lines of the form "ASPECT<tab>VALUE".
# Usage: sh -c "$(cat probe.sh)" probe NAMES MOUNT_TARGETS, where both lists are separated by spaces.
report() { printf '%s\t%s\n' "$1" "$2"; }

report user "$(id)"
report directory "$PWD"
report hostname "$(cat /proc/sys/kernel/hostname) $(cat /proc/sys/kernel/domainname)"
env | while IFS='=' read -r name value; do report "variable $name" "=$value"; done
report privileges "$(grep -E '^(CapBnd|NoNewPrivs|Seccomp):' /proc/self/status | xargs)"
report limits "$(xargs </proc/self/limits)"
for key in nameserver search options; do
  report "resolver $key" "$(sed -n "s/^$key //p" /etc/resolv.conf | xargs)"
done
report hosts "$(grep -v "$(hostname)" /etc/hosts | sort | xargs)"
report interface "$(ip -o link | sed -n 's/^[0-9]*: \(eth0\|front0\)@.* mtu \([0-9]*\) .*/\1 with MTU \2/p' | sort | xargs)"
ip -o link | grep -q '02:42:ac:11:00:9[89]' && report 'requested MAC address' yes
ip -o -4 address | grep -q ' 169\.254\.8\.8/' && report 'requested link-local address' yes
report addresses "$(ip -o -4 address | sed 's/.* inet \([0-9.]*\).*/\1/' | xargs)"

for name in $1; do
  # Port 1 is closed, but wget first prints the address that the name resolves to.
  report "name $name" "$(timeout 15 wget -O /dev/null "http://$name:1/" 2>&1 | sed -n 's/^Connecting to .* (\(.*\):1)$/\1/p')" &
done
wait

for target in $2; do
  report "mount $target" "$(awk -v at="$target" '$2 == at { print $3 == "tmpfs" ? $3 " " $4 : substr($4, 1, 2) }' /proc/self/mounts)"
  find "$target" -xdev 2>/dev/null | while read -r file; do
    report "mode $file" "$(stat -c '%A %u:%g' "$file")"
    [ -f "$file" ] && report "content $file" "$(wc -c <"$file") $(head -c 200 "$file" | tr '\n\t' '  ')"
  done
done 2>/dev/null
exit 0
