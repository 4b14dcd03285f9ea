#!/usr/bin/env bash
# rsync gives its remote shell a nonblocking standard output, so a shell that relays with cat fails under load.
#
# Seen with rsync 3.2.7. It takes a receiver that sends more block checksums than a socket buffers while the sender is
# busy, so first copies and small trees succeed. Workaround: --blocking-io, which is the default only for rsh and remsh.
#
# Expected: a remote shell that relays both directions unchanged works for any tree.
# Observed: "cat: write error: Resource temporarily unavailable", and then a broken pipe or a closed connection.
# Requires micromamba. Installs rsync from conda-forge in a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create --quiet --yes --prefix "$work/env" --channel conda-forge rsync=3.2.7 > /dev/null
rsync=$work/env/bin/rsync

printf '#!/bin/sh\nshift\n$* | cat\n' > shell
chmod +x shell
mkdir original
head -c 4M /dev/urandom > original/a
head -c 64M /dev/zero | split -b 256K - original/b

copy() {
  rm -rf copy
  cp -r original copy
  rm copy/a
  LC_ALL=C "$rsync" -r --ignore-times --bwlimit=4M --rsh=./shell --rsync-path="$rsync" "$@" original/ host:copy
}

code=0
copy 2> errors || code=$?
cat errors
[ "$code" -ne 0 ]
grep -q 'cat: write error: Resource temporarily unavailable' errors
copy --blocking-io
diff -r original copy
