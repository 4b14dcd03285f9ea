#!/usr/bin/env bash
# rsync writes wrong data if a remote receiver extends a file with --inplace and --sparse.
#
# Affects rsync 3.1.3 and 3.2.3, but not 3.2.7. RHEL 9 was released with 3.2.3. The checksum detects the damage.
# Workaround: pass --no-whole-file to the receiver, although it is the default for a remote transfer.
#
# Expected: the copy is identical.
# Observed: "failed verification -- update retained", exit code 23, and a different copy.
# Requires micromamba. Installs rsync from conda-forge in a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create --quiet --yes --prefix "$work/env" --channel conda-forge rsync=3.2.3 > /dev/null
rsync=$work/env/bin/rsync

printf '#!/bin/sh\nshift\nexec $*\n' > shell
chmod +x shell
head -c 1M /dev/urandom > original

copy() { # Completes a partial copy, and passes the options $1 to the receiver.
  head -c 300000 original > copy
  "$rsync" --inplace --sparse --rsh=./shell --rsync-path="$rsync $1" original host:copy && cmp original copy
}

if copy ''; then
  echo 'The copy is identical without the workaround.' >&2
  exit 1
fi
copy --no-whole-file
