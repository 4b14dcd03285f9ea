#!/usr/bin/env bash
# With --inplace and --sparse, rsync keeps the old data where a file now ends with zeros.
#
# Affects rsync 3.2.7, but not 3.5.0. The checksum does not detect the damage.
# Workaround: do not combine the two options.
#
# Expected: the copy is identical.
# Observed: exit code 0, and a different copy.
# Requires micromamba. Installs rsync from conda-forge in a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create --quiet --yes --prefix "$work/env" --channel conda-forge rsync=3.2.7 > /dev/null

head -c 1M /dev/urandom > copy
head -c 64K copy > original
truncate --size 1M original

"$work/env/bin/rsync" --inplace --sparse --ignore-times --no-whole-file original copy
if cmp original copy; then
  echo 'The copy is identical.' >&2
  exit 1
fi
