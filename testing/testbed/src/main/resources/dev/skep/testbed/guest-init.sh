#!/bin/busybox sh
# The init process of a QEMU guest. Sets up a minimal system, runs one program, and powers off.
export PATH=/bin LD_LIBRARY_PATH=/lib
for name in env mkdir modprobe mount poweroff sed sysctl; do /bin/busybox ln -s busybox /bin/$name; done
/bin/busybox ln -s dash /bin/sh
mkdir /sbin
/bin/busybox ln -s /bin/modprobe /sbin/modprobe # The kernel expects modprobe at this path.
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
mount -t tmpfs tmpfs /tmp
mount -t tmpfs tmpfs /run
ip link set lo up
sh /run.sh 2>&1
poweroff -f
