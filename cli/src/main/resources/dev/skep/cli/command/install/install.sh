#!/bin/sh
# Installs, upgrades, or uninstalls skep on this host. The skep CLI runs the same functions over SSH.
set -eu
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export PATH LC_ALL=C DEBIAN_FRONTEND=noninteractive
# Do not restart other services, such as the Docker Engine, after a package is installed.
export NEEDRESTART_SUSPEND=1
umask 022

config=/etc/skep/skepd.yml
unit=/etc/systemd/system/skepd.service
staging=/var/cache/skep-install
maintenance_log=/var/log/skep-maintenance.log
engine_config=/etc/docker/daemon.json
engine_data=/var/lib/docker
keepalived_config=/etc/keepalived/keepalived.conf
# Space for an archive, its extracted files, and the Raft log.
required_mib=600
# The version in RHEL 9. The package build reads this line, and checks the release against it.
minimum_glibc=2.34
# The first version with pidfd_getfd(2), which keeps sockets open during a restart, and with WireGuard.
minimum_kernel=5.6
minimum_engine=20.10

usage() {
  cat << 'EOF'
Usage: install.sh [--check | --user NAME | --uninstall | --purge]

Install or upgrade skep from the release files in the directory of this script. Run it as root.

  --check      Only check that this host meets the requirements
  --user NAME  Also let this user run skep without sudo, which is equivalent to root access
  --uninstall  Remove skep with its containers and networks, but keep the node's data
  --purge      Also delete the node's data and settings. Volumes and images are always kept.
EOF
}

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

has() { command -v "$1" > /dev/null 2>&1; }

# Prints the output of a command only if it fails. The command therefore survives the loss of the SSH connection.
quietly() {
  output=$("$@" 2>&1 9>&-) || fail "'$*' failed:
$(printf '%s\n' "$output" | tail -n 15)"
}

lock() {
  exec 9> /run/skep-install.lock
  flock -w 300 9 || fail 'another installation of skep is in progress on this host; wait until it has finished'
}

setting() { # Prints the daemon setting $1, or the default $2.
  value=$(sed -n "s/^$1: *[\"']\{0,1\}\([^\"'# ]*\).*/\1/p" $config 2> /dev/null || true)
  echo "${value:-$2}"
}

architecture() { uname -m | sed 's/^x86_64$/amd64/; s/^aarch64$/arm64/'; }

installed_format() { # Prints deb, tarball, or nothing.
  if [ -e /opt/skep/bin/skepd ] || [ -e /opt/skep.previous ]; then
    echo tarball
  elif [ -e /usr/lib/skep/bin/skepd ]; then
    echo deb
  fi
}

usable_formats() { # Prints the formats in order of preference. An installation keeps its format.
  installed_format | grep . || if has apt-get; then printf 'deb\ntarball\n'; else echo tarball; fi
}

skep_home() { if [ "$(installed_format)" = deb ]; then echo /usr/lib/skep; else echo /opt/skep; fi; }

has_systemd() { [ -d /run/systemd/system ]; }

is_container() { systemd-detect-virt --quiet --container 2> /dev/null; }

has_engine() { has dockerd || [ -S /var/run/docker.sock ] || [ -n "$(setting engine '')" ]; }

is_engine_stopped() { [ -z "$(setting engine '')" ] && has dockerd && ! systemctl --quiet is-active docker; }

has_previous_files() { [ -s $config ] || [ -d /var/lib/skep ]; }

has_rsync() { has rsync; }
has_nftables() { has nft; }

has_module() { # Tests for the kernel module $1. If it is built in, the kernel has the symbol $2.
  [ -d "/sys/module/$1" ] || modprobe -qn "$1" 2> /dev/null || grep -qw "$2" /proc/kallsyms
}

is_older() { # Tests whether the major and minor version in $1 precede those in $2.
  awk -v a="$1" -v b="$2" 'BEGIN { split(a, x, "."); split(b, y, "."); exit !(x[1] * 1000 + x[2] < y[1] * 1000 + y[2]) }'
}

check_kernel() {
  if is_older "$(uname -r)" $minimum_kernel; then
    echo "Linux $(uname -r) is too old; upgrade the kernel to $minimum_kernel or later"
    return
  fi
  modules='nf_tables:nft_do_chain vxlan:vxlan_xmit'
  # A container cannot see the host's modules until they are loaded, and these are loaded on first use.
  is_container || modules="$modules bridge:br_dev_xmit veth:veth_xmit
    nft_ct:nft_ct_get_eval nft_nat:nft_nat_eval nft_chain_nat:nft_nat_do_chain nft_masq:nft_masq_init
    nft_numgen:nft_ng_inc_eval nft_fib_ipv4:nft_fib4_eval nft_reject_ipv4:nft_reject_ipv4_eval"
  missing=''
  for module in $modules; do
    has_module "${module%:*}" "${module#*:}" || missing="${missing:+$missing, }${module%:*}"
  done
  [ -z "$missing" ] ||
    echo "kernel modules are missing: $missing; install the modules of kernel $(uname -r), or reboot if the kernel was upgraded"
}

check_c_library() {
  distributions='Debian 12, Ubuntu 22.04, RHEL 9, or later'
  if ! glibc=$(getconf GNU_LIBC_VERSION 2> /dev/null); then
    echo "the C library is not glibc; use a distribution such as $distributions"
  elif is_older "${glibc#glibc }" $minimum_glibc; then
    echo "$glibc is too old; skep requires $minimum_glibc or later, as in $distributions"
  elif [ "$(getconf LONG_BIT)" != 64 ]; then
    echo 'the C library is for 32-bit programs; install the 64-bit edition of the distribution'
  fi
}

check_disk() {
  df -Pm /opt /usr/lib /var/cache /var/lib 2> /dev/null | awk -v need=$required_mib 'NR > 1 && $4 < need && !seen[$6]++ {
    printf "not enough disk space on %s: %d MiB are free, and skep needs %d MiB\n", $6, $4, need }'
}

engine_version() { # Prints the version of the running engine, or else of the installed one, or nothing.
  # A request to a stopped engine would start it through its socket unit.
  if ! is_engine_stopped; then
    timeout 20 docker --host "$(setting engine unix:///var/run/docker.sock)" version --format '{{.Server.Version}}' \
      2> /dev/null | grep '^[0-9]' && return
  fi
  [ -n "$(setting engine '')" ] || dockerd --version 2> /dev/null | sed -n 's/^Docker version \([0-9][^ ,]*\).*/\1/p'
}

check_engine() {
  if ! has_engine; then
    has apt-get || has dnf || echo 'the Docker Engine is missing, and skep can install it only with apt or dnf; install it manually'
  elif [ -e /snap/bin/docker ] && ! has dockerd; then
    echo "the Docker snap cannot read skep's files; replace it with the docker.io or docker-ce package"
  elif readlink /var/run/docker.sock | grep -q podman; then
    echo '/var/run/docker.sock belongs to Podman; replace it with the Docker Engine'
  elif engine=$(engine_version) && [ -n "$engine" ] && is_older "$engine" $minimum_engine; then
    echo "the container engine has version $engine; install Docker Engine $minimum_engine or later"
  fi
}

check_package() {
  case $(dpkg-query --show --showformat '${Status}' skep 2> /dev/null) in
    hold*) echo "the skep package is on hold; run 'apt-mark unhold skep'" ;;
  esac
}

check() { # Prints one line for each requirement that this host does not meet. Changes nothing.
  if [ "$(uname -s)" != Linux ]; then
    echo "skep nodes require Linux, but this host runs $(uname -s)"
    return
  fi
  has_systemd || echo 'systemd is not running; use a distribution with systemd, or install the tarball manually'
  case $(architecture) in
    amd64 | arm64) ;;
    *) echo "the architecture $(architecture) is not supported; use an amd64 or arm64 host" ;;
  esac
  check_kernel
  check_c_library
  for program in flock gzip sha256sum tar; do
    has $program || echo "$program is missing; install it"
  done
  has_nftables || has apt-get || has dnf || echo 'nft is missing; install nftables'
  has_rsync || has apt-get || has dnf || echo 'rsync is missing; install it'
  check_engine
  check_package
  check_disk
}

# Waits for other users of the package database, such as unattended upgrades on a new server.
apt_get() { quietly apt-get -qy -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold "$@"; }

install_package() { # Installs the package $1 with apt, or $2 with dnf. $3 is an optional flag for apt.
  if has apt-get; then
    # One unreachable repository fails the update, although the package may be available.
    apt-get -q update > /dev/null 2>&1 || true
    apt_get install --no-remove ${3:+"$3"} "$1"
  else
    quietly dnf install -y "$2"
  fi
}

# Installs the engine with live restore, so that its containers keep running when it restarts.
install_engine() {
  install_package docker.io moby-engine
  # Keep existing settings. The engine does not start if a flag of its package also sets the option, or if it has the
  # option and is a member of a Docker Swarm.
  if [ -e "$engine_config" ] || [ -e "$engine_data/swarm/docker-state.json" ] || grep -qs live-restore /etc/sysconfig/docker; then
    return
  fi
  mkdir -p "${engine_config%/*}"
  echo '{"live-restore": true}' > "$engine_config"
  if systemctl --quiet is-active docker; then start_service reload docker; fi
}

# Installs the programs that skepd runs. The nftables package does not enable its service, which would flush all rules.
install_programs() {
  has_nftables || install_package nftables nftables
  has_rsync || install_package rsync rsync
}

# Only floating addresses need keepalived, and they report a node that lacks it. The package's own service starts only
# if it has a configuration, which may remain from an earlier installation.
install_keepalived() {
  has keepalived || [ -s "$keepalived_config" ] || (install_package keepalived keepalived --no-install-recommends) ||
    echo 'warning: keepalived was not installed, so this node cannot hold a floating address' >&2
}

install_dependencies() {
  # The engine is first, so that nothing has changed if the distribution has no package for it.
  has_engine || install_engine
  install_programs
  install_keepalived
  if [ -z "$(setting engine '')" ] && systemctl cat docker.service > /dev/null 2>&1; then
    quietly systemctl enable docker.service
    start_service start docker
  fi
}

start_service() { # Runs the systemctl command $1 on the service $2, and prints the service's log if it fails.
  output=$(systemctl "$1" "$2" 2>&1) || fail "$2 did not start: $output
$(journalctl --quiet --no-pager --output cat --lines 10 --unit "$2")"
}

matches_checksum() { [ -f "$1" ] && [ "$(sha256sum < "$1")" = "$2  -" ]; }

require_working_cli() { # Runs the CLI in the directory $1. Its class cache and JVM options differ from those of skepd.
  output=$("$1/bin/skep" --version 2>&1) || fail "the skep command does not run on this host:
$(printf '%s\n' "$output" | head -n 15)"
}

# Checks that the archive $1 runs on this host and accepts its settings and data, and prints its version.
validate() (
  # The staging directory may be mounted with noexec.
  directory=/opt/skep.validate
  rm -rf $directory
  trap 'rm -rf $directory' EXIT
  mkdir -p $directory
  case $1 in
    *.deb) quietly dpkg-deb --extract "$1" $directory && home=$directory/usr/lib/skep ;;
    *) quietly tar -C $directory -xzf "$1" && home=$directory/skep ;;
  esac
  output=$("$home/bin/skepd" --validate 2>&1) || fail "${1##*/} cannot run on this host: $output"
  require_working_cli "$home"
  "$home/bin/skepd" --version
)

install_tarball() {
  rm -rf /opt/skep.next
  mkdir -p /opt/skep.next /usr/local/bin
  trap 'rm -rf /opt/skep.next' EXIT
  quietly tar -C /opt/skep.next --strip-components 1 -xzf "$1"
  sync -f /opt/skep.next
  # skepd keeps running until install_archive restarts it, because it announces only a restart to the cluster.
  if [ -e /opt/skep ]; then
    rm -rf /opt/skep.previous
    mv /opt/skep /opt/skep.previous
  fi
  mv /opt/skep.next /opt/skep
  ln -sf /opt/skep/bin/skep /usr/local/bin/skep
  # Keep a unit that the administrator has edited.
  if [ ! -s $unit ] || cmp -s $unit /opt/skep.previous/systemd/skepd.service; then
    cp /opt/skep/systemd/skepd.service $unit
  fi
  quietly systemctl daemon-reload
  rm -rf /opt/skep.previous
}

file_id() { stat -L -c %d:%i "$1" 2> /dev/null || echo "no $1"; }

install_archive() { # Installs the deb or tarball at the absolute path $1, and waits until skepd accepts requests.
  # An upgrade can need a program that the previous release did not.
  install_programs
  case $1 in
    *.deb) apt_get install --reinstall --allow-downgrades --no-install-recommends --no-remove "$1" ;;
    *) install_tarball "$1" ;;
  esac
  quietly systemctl enable skepd
  # The old daemon still runs, unless an earlier deb has restarted it.
  if [ "$(file_id "/proc/$(systemctl show --value -p MainPID skepd)/exe")" = "$(file_id "$(skep_home)/runtime/bin/java")" ]; then
    start_service start skepd
  else
    start_service restart skepd
  fi
  require_working_cli "$(skep_home)"
}

grant_access() { # Adds the user $1 to the group of the daemon's socket.
  [ "$(id -u "$1")" != 0 ] || return 0
  group=$(setting socket-group skep)
  getent group "$group" > /dev/null || quietly groupadd --system "$group"
  quietly usermod --append --groups "$group" "$1"
  if [ -z "$(setting socket-group '')" ]; then
    mkdir -p ${config%/*}
    [ ! -s $config ] || echo >> $config
    echo "socket-group: $group" >> $config
    socket=$(setting socket /run/skep/skep.sock)
    [ ! -S "$socket" ] || chgrp "$group" "$socket"
  fi
}

uninstall() { # With the argument --purge, also deletes the node's data and settings.
  [ -z "$(check_package)" ] || fail "$(check_package)"
  data=$(setting data-dir /var/lib/skep)
  if [ -e "$(skep_home)/bin/skepd" ]; then
    systemctl disable --now skepd 2> /dev/null || true
    quietly "$(skep_home)/bin/skepd" --cleanup --log-level warn
  fi
  if dpkg-query --status skep > /dev/null 2>&1; then apt_get remove "$@" skep; fi
  [ "$(readlink /usr/local/bin/skep)" != /opt/skep/bin/skep ] || rm /usr/local/bin/skep
  rm -rf --one-file-system /opt/skep /opt/skep.next /opt/skep.previous /run/skep $unit $staging
  [ $# = 0 ] || rm -rf --one-file-system "$data/member" /var/lib/skep ${config%/*} $maintenance_log
  quietly systemctl daemon-reload
}

find_archive() { # Prints the path of the verified archive for this host in the release directory $1.
  [ -f "$1/SHA256SUMS" ] || fail "$1/SHA256SUMS was not found; put this script in the directory with the release files"
  for format in $(usable_formats); do
    while read -r checksum name; do
      case $format:$name in
        deb:skep_*_"$(architecture)".deb | tarball:skep-*-linux-"$(architecture)".tar.gz)
          [ -f "$1/$name" ] || continue
          matches_checksum "$1/$name" "$checksum" || fail "$name does not match its checksum in SHA256SUMS; download it again"
          echo "$1/$name"
          return
          ;;
      esac
    done < "$1/SHA256SUMS"
  done
  fail "$1 has no $(usable_formats | head -n 1) for the architecture $(architecture); download it to that directory"
}

require_suitable_host() {
  problems=$(check | sed 's/^/  /')
  [ -z "$problems" ] || fail "This host does not meet the requirements, and nothing was changed:
$problems"
}

install_release() { # $1 is the user who gets access to the socket.
  id "$1" > /dev/null 2>&1 || fail "the user '$1' does not exist"
  require_suitable_host
  archive=$(find_archive "$(cd "$(dirname "$0")" && pwd)")
  lock
  if has_previous_files; then validate "$archive" > /dev/null; fi
  has_engine || echo 'Installing the Docker Engine'
  if is_engine_stopped; then echo 'Starting the Docker Engine'; fi
  install_dependencies
  grant_access "$1"
  echo "Installing ${archive##*/}"
  install_archive "$archive"
  echo 'skepd is running.'
  [ "$1" = root ] || echo "$1 must log in again to run skep without sudo."
  [ -d "$(setting data-dir /var/lib/skep)/member" ] || echo "To create a cluster, run 'skep swarm init'."
}

main() {
  case $#:${1:-} in
    0: | 1:--check | 1:--uninstall | 1:--purge | 2:--user) ;;
    1:--help | 1:-h) usage && return ;;
    *) usage >&2 && exit 2 ;;
  esac
  [ "$(id -u)" = 0 ] || fail "this script requires root; run 'sudo sh $0${1:+ $*}'"
  case ${1:-} in
    --check)
      require_suitable_host
      echo 'This host meets the requirements.'
      ;;
    --uninstall | --purge)
      lock
      if [ "$1" = --purge ]; then uninstall --purge; else uninstall; fi
      echo 'skep is uninstalled.'
      ;;
    *) install_release "${2:-root}" ;;
  esac
}

[ -n "${skep_functions_only:-}" ] || main "$@"
