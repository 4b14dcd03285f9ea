#!/bin/sh
# restic's documented test for an existing repository, `restic cat config`, retries if the S3 bucket is missing.
#
# Affects restic 0.18.1 with SeaweedFS 4.18. Requires root and micromamba. The expected result was exit code 10
# ("repository does not exist"), which restic returns for an empty path in an existing bucket. It treats a missing
# bucket as a temporary error instead, although `restic init` would create the bucket. A script that runs `init` on
# exit code 10 therefore does not create its first repository.
#
# Observed:
#   missing bucket: retrying
#   init: 0
#   missing path: 10
set -eu

work=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create --quiet --yes --prefix "$work/tools" --channel conda-forge restic=0.18.1 seaweedfs=4.18 >/dev/null
export PATH="$work/tools/bin:$PATH" RESTIC_CACHE_DIR="$work/cache"
export AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test-secret RESTIC_PASSWORD=test

# The server ends with the PID namespace. It needs its own /tmp, where it creates sockets with fixed names.
seen=$(unshare --net --mount --pid --fork sh -c '
  ip link set lo up
  mount -t tmpfs tmpfs /tmp
  weed server -s3 -dir=. -ip=127.0.0.1 -master.volumeSizeLimitMB=16 -volume.max=30 >log 2>&1 &
  for _ in $(seq 120); do ss -ltn | grep -q :8333 || sleep 1; done
  bucket=s3:http://127.0.0.1:8333/backups
  timeout 15 restic -r $bucket/a cat config >output 2>&1
  [ $? = 124 ] && grep -q "retrying.*bucket does not exist" output && echo "missing bucket: retrying"
  timeout 60 restic -r $bucket/a init >/dev/null
  echo "init: $?"
  restic -r $bucket/b cat config 2>/dev/null
  echo "missing path: $?"')
echo "$seen"
[ "$seen" = "missing bucket: retrying
init: 0
missing path: 10" ]
