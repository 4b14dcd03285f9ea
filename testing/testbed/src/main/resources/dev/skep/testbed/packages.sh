# Builds an image layer from Debian packages and their dependencies. The packages are unpacked but not configured.
# $1 = the archive to write. The remaining arguments are package names.
set -e
archive=$1
shift
scratch=$(mktemp -d "$archive.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
mkdir -p "$scratch/packages" "$scratch/tree/usr"
cd "$scratch/packages"

# Skip packages that are needed only for installation and configuration, not at run time. Also skip LLVM for PostgreSQL
# and image resizing for WordPress, which are optional.
excluded='adduser|debconf|default-mysql-client|dpkg|gawk|init-system-helpers|iproute2|libc-bin|libc-l10n|libllvm.*
|libpam-modules.*|libperl.*|libsemanage.*|libz3.*|.*-perl|locales|lsb-base|lsof|mariadb-client|mariadb-server|netbase|openssl
|passwd|perl.*|php.*-gd|postgresql.*-common|procps|readline-common|rsync|sensible-utils|socat|ssl-cert|sysvinit-utils|tar|ucf
|usrmerge'

fetch() {
  # With an empty dpkg status file, apt lists every dependency, including those installed on this machine.
  : >"$scratch/status"
  names=$(apt-get -s -o Dir::State::status="$scratch/status" --no-install-recommends install "$@" \
    | sed -n 's/^Inst \([^ ]*\) .*/\1/p' | grep -vxE "$(echo "$excluded" | tr -d '\n')") &&
    apt-get -q -o APT::Sandbox::User=root -o Acquire::Retries=3 download $names
}
fetch "$@" || { flock /run/skep-apt.lock apt-get -q update && fetch "$@"; }

cd "$scratch/tree"
for directory in lib lib64 sbin; do
  mkdir "usr/$directory"
  ln -s "usr/$directory" $directory
done
for each in "$scratch"/packages/*.deb; do
  dpkg-deb --fsys-tarfile "$each" | tar -x --keep-directory-symlink \
    --exclude=./usr/share/doc --exclude=./usr/share/man --exclude=./usr/share/locale --exclude=./usr/share/zoneinfo/right \
    --exclude=bitcode --exclude=gconv
done
# Link the PostgreSQL binaries into /usr/bin, because the wrappers that Debian provides require Perl.
for each in usr/lib/postgresql/*/bin/*; do
  if [ -e "$each" ]; then ln -s "/$each" usr/bin/; fi
done
tar -c --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner -f "$scratch/layer.tar" .
mv "$scratch/layer.tar" "$archive"
