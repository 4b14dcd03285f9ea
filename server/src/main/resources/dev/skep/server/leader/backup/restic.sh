# The commands that ResticClient runs in a container. They work with restic 0.14 and later.
set -e
# On an interrupt, the shell waits for restic, which then removes its lock.
trap 'exit 130' INT
export RESTIC_CACHE_DIR=/tmp/restic TZ=UTC

if [ -n "$CA" ]; then
  printf '%s\n' "$CA" >/run/skep/ca.pem
  export SSL_CERT_FILE=/run/skep/ca.pem
fi
if [ -n "$SSH_KEY" ]; then
  (umask 077 && printf '%s\n' "$SSH_KEY" >/run/skep/key)
  printf '%s\n' "$KNOWN_HOSTS" >/run/skep/known_hosts
  mkdir -p /etc/ssh
  printf '%s\n' 'IdentityFile /run/skep/key' 'UserKnownHostsFile /run/skep/known_hosts' 'StrictHostKeyChecking yes' \
    'BatchMode yes' 'ConnectTimeout 30' 'ServerAliveInterval 60' >/etc/ssh/ssh_config
fi

# Prints why the repository cannot be opened. Newer versions of restic retry even a missing bucket for 15 minutes.
probe() {
  start=$(date +%s)
  timeout -s KILL 30 restic cat config --no-lock 2>&1 >/dev/null && return
  [ $(($(date +%s) - start)) -lt 29 ] || return 124
  return 1
} 2>/dev/null

# Precedes the commands that create a lock. `restic unlock` keeps a lock of its own hostname if the lock's process ID is
# in use, and signals that process. Each container counts from 1, so this skips the IDs that a later `unlock` can see.
skip_pids() {
  i=0
  while [ $((i += 1)) -le 500 ]; do (:); done
}

# Prints the bytes that a download may still write to a directory. The services keep a tenth of the file system, or
# 5 GiB if that is less.
room() {
  reserve=$(($(stat -f -c '%b * %S / 10' "$1")))
  [ "$reserve" -lt 5368709120 ] || reserve=5368709120
  echo $(($(stat -f -c '%a * %S' "$1") - reserve))
}

# Fails unless a directory has room for the size and the files in the output of `restic stats`.
require_room() {
  size=$(number total_uncompressed_size "$2")
  [ "$size" -gt 0 ] || size=$(number total_size "$2")
  # Each file can occupy one more block than its size.
  missing=$((size + 4096 * $(number total_file_count "$2") - $(room "$1")))
  if [ "$missing" -gt 0 ]; then
    echo "another $((missing / 1048576 + 1)) MiB is required" >&2
    exit 28
  fi
}

# Versions before 0.15 fill the holes of sparse files.
sparse_option() {
  case $(restic restore --help) in *--sparse*) echo --sparse ;; esac
}

# Restores a snapshot into a target, and compares the files with the snapshot. The third argument is the volume that
# receives them. If its disk fills up, the files are deleted at once, because the leader may be unable to do that.
download() {
  # Without a lock, a restore works with read-only credentials and after a crash during a prune.
  restic restore --no-lock --verify $(sparse_option) --target "$2" "$1" &
  pid=$!
  while kill -0 $pid 2>/dev/null; do
    if [ "$(room "$3")" -lt 0 ] || [ $(($(stat -f -c '%d - %c / 20' "$3"))) -lt 0 ]; then
      echo "the disk filled up during the download" >&2
      kill -KILL $pid 2>/dev/null || :
      wait $pid 2>/dev/null || :
      find "$3" -mindepth 1 -delete || :
      exit 28
    fi
    sleep 0.2 2>/dev/null || sleep 1
  done
  wait $pid
}

# Prints a number from a JSON object. restic omits some of them if they are zero.
number() {
  value=$(echo "$2" | sed -n 's/.*"'"$1"'":\([0-9]*\).*/\1/p')
  echo "${value:-0}"
}

command=$1
shift
case $command in
  open)
    # restic 0.14 has no exit code for a missing repository. Any other failure must not lead to `init`.
    error=$(probe) || {
      code=$?
      case $error in
        *'does not exist'* | *'no such file'*) restic init ;;
        *) echo "$error" >&2 && exit $code ;;
      esac
    }
    restic unlock
    # An exclusive lock must fail this command, before a service is stopped.
    skip_pids
    restic cat config >/dev/null
    ;;
  unlock)
    restic unlock
    ;;
  snapshots)
    probe >&2
    listing=$(restic snapshots --no-lock --json)
    # The statistics of newer versions would double the size.
    printf '%s\n' "$listing" | sed 's/,"summary":{[^}]*}//g'
    ;;
  backup)
    if [ -d "$RESTIC_REPOSITORY" ] && [ -d "$1" ] && [ "$(stat -c %d "$RESTIC_REPOSITORY")" = "$(stat -c %d "$1")" ]; then
      echo "the repository is on the volume's file system"
    fi
    skip_pids
    restic backup --host "$SNAPSHOT_HOST" --tag "$SNAPSHOT_TAG" ${SKEP_REMAPPED_ROOT:+"--tag=root=$SKEP_REMAPPED_ROOT"} "$@"
    ;;
  mark)
    # A marker is a snapshot of its own, because `restic tag` fails while any other client has a lock. Each has its own
    # path, so that a manual `restic forget` keeps it. The tree tells a copy of the snapshot from a rewritten one.
    skip_pids
    for id; do
      snapshot=$(restic cat snapshot --no-lock "$id")
      tree=$(echo "$snapshot" | sed -n 's/^ *"tree": "\([0-9a-f]*\)".*/\1/p')
      echo "$id" | restic backup --quiet --force --host "$SNAPSHOT_HOST" --tag "$SNAPSHOT_TAG" --tag "tree=$tree" \
        --stdin --stdin-filename "complete-$id"
    done
    ;;
  prune)
    skip_pids
    restic forget --quiet "$@"
    restic prune --quiet
    ;;
  forget)
    restic unlock
    skip_pids
    restic forget --quiet "$@"
    ;;
  verify)
    stats=$(restic stats --no-lock --mode restore-size --json "$1")
    require_room "$2" "$stats"
    download "$1" "$2" "$2"
    ;;
  restore)
    # The staging volume of a deposed leader's restore may have the previous data by now.
    if [ -n "$(ls -A "$2")" ]; then
      echo "the staging volume is not empty" >&2
      exit 1
    fi
    # A snapshot has the IDs of its host, so its files would have other owners under another userns-remap setting.
    snapshot=$(restic cat snapshot --no-lock "$1")
    root=$(printf '%s\n' "$snapshot" | sed -n 's/.*"root=\([0-9.]*\)".*/\1/p')
    if [ "$root" != "$SKEP_REMAPPED_ROOT" ]; then
      echo "the root user of containers is ${root:-0.0} in the snapshot and ${SKEP_REMAPPED_ROOT:-0.0} on this node" >&2
      exit 78
    fi
    # The size of a sparse file includes its holes, so only the distinct data is certain to need space.
    mode=restore-size
    [ -z "$(sparse_option)" ] || mode=raw-data
    stats=$(restic stats --no-lock --mode $mode --json "$1")
    require_room "$2" "$stats"
    download "$1" /restore "$2"
    sync -f "$2"
    ;;
  exchange)
    # The engine cannot rename volumes, so this renames their directories. It can be repeated after a crash at any line.
    volume=$1 staging=$2 incoming=$1/skep-incoming-$3 marker=$1/skep-restored-$3
    if [ ! -e "$marker" ] && [ ! -e "$incoming" ]; then
      # If the volume was deleted and created again since the exchange, the staging volume has the previous data.
      if [ -e "$staging/skep-exchanged" ]; then
        echo "the restored data was deleted, for example by a prune" >&2
        exit 1
      fi
      if [ -L "$volume/_data" ] || [ "$(stat -c %d "$volume/_data")" != "$(stat -c %d "$staging/_data")" ]; then
        echo "both volumes must be directories on the same file system" >&2
        exit 1
      fi
      mv "$staging/_data" "$incoming"
    fi
    if [ -e "$incoming" ]; then
      # The data goes back in time. If the restore fails from here on, the missing counter reveals that.
      rm -f "$volume/skep-position"
      : >"$marker"
      : >"$staging/skep-exchanged"
      if [ -e "$volume/_data" ]; then mv "$volume/_data" "$staging/_data"; fi
      mv "$incoming" "$volume/_data"
    fi
    sync "$volume"
    ;;
esac
