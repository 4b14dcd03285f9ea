# The init process of a test bed host. Sets up the host's private mounts, then reaps orphaned processes.
# $1 = the host's directory, $2 = the hostname, $3 = the entries to add to /etc/hosts.
set -e
read -r stat </proc/self/stat
mount --bind /proc "$1/outer-proc"
mount -t proc proc /proc
mount -t tmpfs tmpfs "$1/etc"
mkdir "$1/etc/upper" "$1/etc/work"
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$1/etc/upper,workdir=$1/etc/work" /etc
# An unreachable DNS server would block each lookup for seconds. With localhost, lookups fail immediately.
rm -f /etc/resolv.conf
echo 'nameserver 127.0.0.1' >/etc/resolv.conf
printf '127.0.0.1 localhost\n%s\n' "$3" >/etc/hosts
echo "$2" >/etc/hostname
hostname "$2"
# The Docker Engine stores its identity in /etc/docker, so the directory must survive a reboot.
mkdir -p /etc/docker
mount --bind "$1/etc-docker" /etc/docker
# JVMs on different hosts can have the same process ID and would otherwise share hsperfdata files.
if [ -d /tmp/hsperfdata_root ]; then mount -t tmpfs tmpfs /tmp/hsperfdata_root; fi
# Simulate an upgraded host by overlaying binaries and libraries that are newer than those on this machine.
if [ -d "$1/usr" ]; then mount -t overlay overlay -o "lowerdir=$1/usr:/usr" /usr; fi
# Only this host mounts the file system, so the kernel unmounts it when the host is killed.
if [ -f "$1/disk.img" ]; then mount -o loop "$1/disk.img" "$1/disk"; fi
mount --bind "$1/run" /run
ip link set lo up
echo "$stat"
exec >&2
while :; do sleep 86400; done
