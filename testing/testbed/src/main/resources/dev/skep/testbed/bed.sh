# The init process of the test bed's mount, network, UTS, and PID namespaces. When it exits, all test bed processes are killed.
# It exits when its standard input is closed, which happens when its parent exits. If it reads a line first, it runs until killed.
set -e
read -r stat </proc/self/stat
ip link set lo up
ip link add br0 type bridge
ip link set br0 up
nft -f - <<'RULES'
table bridge faults {
  set dropped { type ifname . ifname; }
  chain forward {
    type filter hook forward priority 0; policy accept;
    # Never drop ARP, so that traffic can be blocked in one direction without affecting the other.
    ether type != arp iifname . oifname @dropped drop
  }
}
RULES
echo "$stat"
exec >&2
if read -r _; then
  while :; do sleep 86400; done
fi
