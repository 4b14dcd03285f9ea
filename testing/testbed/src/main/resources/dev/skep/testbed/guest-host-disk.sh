# Prints the directory with the kernel, the disk and the SSH key of guest hosts, and builds it if it is not cached.
# $1 = a Debian root file system with systemd and sshd, which is not modified. The directory is created next to it.
set -eu
guest=$1-guest-$(sha256sum <"$0" | cut -c-8)
exec 9>"$guest.lock"
flock 9
echo "$guest"
[ ! -d "$guest" ] || exit 0
exec >&2

work=$guest.partial
rm -rf "$work"
mkdir -m 700 "$work"
cd "$work"
cp -a "$1" root

# apt uses separate sources and package lists, so this machine can run another distribution than the guest.
mkdir -p apt/lists/partial apt/archives/partial
mirror=$(sed -n 's/^DEF_MIRROR="\(.*\)"/\1/p' /usr/sbin/debootstrap)
echo "deb [signed-by=$work/root/usr/share/keyrings/debian-archive-keyring.gpg] $mirror" \
  "$(. root/etc/os-release && echo "$VERSION_CODENAME") main" >apt/sources.list
cat >apt/options <<OPTIONS
Dir::Etc { SourceList "$work/apt/sources.list"; SourceParts /dev/null; Preferences /dev/null; PreferencesParts /dev/null; };
Dir::State "$work/apt";
Dir::State::Status "$work/root/var/lib/dpkg/status";
Dir::Cache "$work/apt";
Dir::Cache { pkgcache pkgcache.bin; srcpkgcache srcpkgcache.bin; };
APT { Sandbox::User root; Update::Error-Mode any; Install-Recommends false; };
Acquire { Retries 3; Languages none; };
OPTIONS
apt-get -c apt/options -q update
apt-get -c apt/options -qy --download-only install apparmor ipvsadm kmod udev wireguard-tools
mkdir root/packages
mv apt/archives/*.deb root/packages/
printf '#!/bin/sh\nexit 101\n' >root/usr/sbin/policy-rc.d
chmod +x root/usr/sbin/policy-rc.d
DEBIAN_FRONTEND=noninteractive unshare --mount --net chroot root sh -c 'dpkg --force-unsafe-io --install /packages/*.deb'
rm -r root/packages root/usr/sbin/policy-rc.d

# The cloud kernel has NVMe and ext4 built in. It is only unpacked, because it needs neither an initramfs nor a boot loader.
apt-get -c apt/options -q download "$(apt-cache -c apt/options depends linux-image-cloud-amd64 | sed -n 's/.*Depends: //p')"
dpkg-deb --fsys-tarfile linux-image-*.deb | tar -C root -x --keep-directory-symlink
mv root/boot/vmlinuz-* kernel
chroot root depmod "$(ls root/lib/modules)"

ssh-keygen -q -t ed25519 -N '' -C guest -f key
install -D -m 600 key.pub root/root/.ssh/authorized_keys
# With PAM, each command would start several more processes, which is slow in an emulator.
echo 'UsePAM no' >root/etc/ssh/sshd_config.d/guest.conf

cat >root/usr/local/sbin/guest-setup <<'SCRIPT'
#!/bin/sh -e
modprobe -a virtio_pci virtio_net virtio_blk
ip address add "$ADDRESS/24" dev eth0
ip link set eth0 up
ip route add default via "$GATEWAY"
mount --mkdir -t ext4 -o ro /dev/vda /test
mkdir -p /etc/docker
echo "{\"insecure-registries\": [\"$REGISTRY/32\"]}" >/etc/docker/daemon.json
SCRIPT
chmod +x root/usr/local/sbin/guest-setup
cat >root/etc/systemd/system/guest-setup.service <<'UNIT'
[Unit]
Before=network.target network-online.target docker.service ssh.service

[Service]
Type=oneshot
RemainAfterExit=yes
# These variables come from the kernel command line.
PassEnvironment=ADDRESS GATEWAY REGISTRY
ExecStart=/usr/local/sbin/guest-setup

[Install]
WantedBy=multi-user.target
UNIT
chroot root systemctl --quiet enable guest-setup.service
chroot root systemctl --quiet mask getty@.service serial-getty@.service getty-static.service timers.target \
  e2scrub_reap.service ipvsadm.service
echo guest >root/etc/hostname
echo '127.0.0.1 localhost guest' >root/etc/hosts
echo 'nameserver 127.0.0.1' >root/etc/resolv.conf

mke2fs -q -t ext4 -d root disk 8G
rm -r root apt linux-image-*.deb
mv "$work" "$guest"
