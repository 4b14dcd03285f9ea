#!/usr/bin/env bash
# rsync --acls --xattrs, run as root, drops a directory's ACL when it updates a copy on XFS from ext4.
#
# Seen with rsync 3.2.7 of Debian 12. XFS also lists each ACL as an attribute named trusted.SGI_ACL_*. The source has
# no such attribute, so rsync deletes it, which deletes the ACL. Workaround: a filter that excludes those names.
#
# Expected: the copy has the original's ACL.
# Observed: exit code 0, and a copy without the ACL.
# Requires root, loop devices, apt, acl, and xfsprogs. Unpacks rsync in a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'cd /; umount "$work/ext4" "$work/xfs"; rm -rf "$work"' EXIT
cd "$work"
apt-get download -qq "rsync=$(apt-cache madison rsync | awk '$3 ~ /^3\.2\.7-/ { print $3; exit }')" 2> /dev/null
dpkg-deb --extract rsync_*.deb package
rsync=$work/package/usr/bin/rsync

for type in ext4 xfs; do
  truncate -s 300M $type.img
  mkfs.$type -q $type.img
  mkdir $type
  mount -o loop $type.img $type
done
mkdir -p ext4/data/directory
setfacl -m u:1234:rx ext4/data/directory

copied_acl() {
  rm -rf xfs/data
  for _ in 1 2; do "$rsync" --archive --acls --xattrs "$@" ext4/data xfs/; done
  getfacl --numeric xfs/data/directory | grep -c '^user:1234:' || true
}

[ "$(copied_acl)" -eq 0 ]
[ "$(copied_acl '--filter=-x system.*' '--filter=-x trusted.SGI_ACL_*')" -eq 1 ]
