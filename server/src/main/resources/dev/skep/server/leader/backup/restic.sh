# The commands that ResticClient runs in a container. They work with restic 0.14 and later.
set -e
# On an interrupt, the shell waits for restic, which then removes its lock.
trap 'exit 130' INT
export RESTIC_CACHE_DIR=/tmp/restic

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
    ;;
  snapshots)
    probe >&2
    restic snapshots --no-lock --json
    ;;
  backup)
    code=0
    output=$(restic backup --host "$SNAPSHOT_HOST" --tag "$SNAPSHOT_TAG" "$@") || code=$?
    echo "$output"
    id=$(echo "$output" | sed -n 's/^snapshot \([0-9a-f]*\) saved$/\1/p')
    if [ "$code" != 0 ] && [ -n "$id" ]; then restic tag --add incomplete "$id"; fi
    exit "$code"
    ;;
  prune)
    policy=$1
    shift
    for path; do
      # Grouping by tags keeps incomplete snapshots from displacing complete ones.
      # shellcheck disable=SC2086 # The policy consists of several options.
      restic forget --quiet --host "$SNAPSHOT_HOST" --tag "$SNAPSHOT_TAG" --path "$path" --group-by tags $policy
    done
    restic prune --quiet
    ;;
  restore)
    # The staging volume of a deposed leader's restore may have the previous data by now.
    if [ -n "$(ls -A "$2")" ]; then
      echo "the staging volume is not empty" >&2
      exit 1
    fi
    # Without a lock, a restore works with read-only credentials and after a crash during a prune.
    restic restore --no-lock --verify --target /restore "$1"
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
      : >"$marker"
      : >"$staging/skep-exchanged"
      if [ -e "$volume/_data" ]; then mv "$volume/_data" "$staging/_data"; fi
      mv "$incoming" "$volume/_data"
    fi
    sync "$volume"
    ;;
esac
