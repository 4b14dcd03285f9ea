# Runs a guest host on a test bed host, whose eth0 it shares through a bridge. The console is the standard output.
# $1 = the directory created by guest-host-disk.sh, $2 = the directory whose files the guest sees at /test,
# $3 = a directory for the guest's disks, $4 = the guest's address, $5 = its MAC address, $6 = its gateway, $7 = the registry.
set -eu
own_address=$(ip -4 -brief address show eth0 | awk '{ print $3 }')
ip -batch - <<LINKS
address flush dev eth0
link add br0 address $(ip -brief link show eth0 | awk '{ print $3 }') type bridge
tuntap add tap0 mode tap
link set eth0 master br0
link set tap0 master br0 up
address add $own_address dev br0
link set br0 up
LINKS
mke2fs -q -t ext4 -O ^has_journal -d "$2" "$3/shared" "$(($(du -sm --apparent-size "$2" | cut -f1) * 5 / 4 + 16))M"
[ -e "$3/root" ] || cp --sparse=always "$1/disk" "$3/root"

accelerator=$(sh "${0%/*}/accelerator.sh" "$1/kernel")
echo "accelerator: $accelerator"
# An emulated processor is slow, and it stalls while this machine is busy. These options disable optional work, and
# the checks that would mistake a stall for a fault.
emulation='mitigations=off norandmaps init_on_alloc=0 cryptomgr.notests no_timer_check tsc=reliable nowatchdog'
# Nehalem has no AVX, like the generic processor models of many hosting providers. The disk needs no flushes,
# because this machine's page cache outlives QEMU.
exec qemu-system-x86_64 -accel "$accelerator" -cpu Nehalem -smp 1 -m 2048 -M q35 -nodefaults -display none -serial stdio \
  -kernel "$1/kernel" -append "root=/dev/nvme0n1 rw rootwait init=/lib/systemd/systemd console=ttyS0 quiet net.ifnames=0 \
    $emulation systemd.default_timeout_start_sec=600 ADDRESS=$4 GATEWAY=$6 REGISTRY=$7" \
  -drive "file=$3/root,format=raw,if=none,id=root,cache=unsafe" -device nvme,serial=root,drive=root \
  -drive "file=$3/shared,format=raw,if=virtio,readonly=on" \
  -netdev tap,id=net,ifname=tap0,script=no,downscript=no -device "virtio-net-pci,netdev=net,romfile=,mac=$5" </dev/null
