# Downloads the latest packages from Debian sid, unless they are cached, and unpacks them for use as an overlay on a host's /usr.
# apt verifies Debian's signature. It uses separate sources and package lists, so this machine's are not modified.
# $1 = the cache directory. Each entry is named NAME-VERSION, and the most recently touched entry is the latest.
# $2 = NAME. The remaining arguments are package names, and the first package determines VERSION.
set -e
cd "$1"
name=$2
shift 2
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
[ -e $keyring ] || { echo "$keyring is missing: install debian-archive-keyring" >&2; exit 1; }
sid_apt() {
  apt-get -q -o Dir::Etc::SourceList="$cache_dir/apt/sid.list" -o Dir::Etc::SourceParts=/dev/null \
    -o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null \
    -o Dir::State="$cache_dir/apt" -o Dir::State::Status=/dev/null -o Dir::Cache="$cache_dir/apt" \
    -o APT::Sandbox::User=root -o APT::Update::Error-Mode=any -o Acquire::Retries=3 "$@"
}
cache_dir=$PWD
trap 'rm -rf "$cache_dir/apt"' EXIT
rm -rf apt
mkdir -p apt/lists/partial apt/archives/partial apt/packages
# This machine's Debian mirror also serves sid. apt can identify that mirror only after it has downloaded package lists.
mirror() {
  apt-get indextargets --format '$(ORIGIN)/$(LABEL) $(REPO_URI)' 'Created-By: Packages' | sed -n 's|^Debian/Debian ||p' | head -n 1
}
from=$(mirror)
[ -n "$from" ] || { flock /run/skep-apt.lock apt-get -q update >&2; from=$(mirror); }
# Ubuntu has no Debian mirror in its sources.
[ -n "$from" ] || [ ! -e /usr/sbin/debootstrap ] || from=$(sed -n 's/^DEF_MIRROR="\(.*\)"/\1/p' /usr/sbin/debootstrap)
[ -n "$from" ] || { echo "no Debian mirror found in the apt sources: install debootstrap, which has a default" >&2; exit 1; }
echo "deb [signed-by=$keyring] $from sid main" >apt/sid.list
sid_apt update
version=$(sid_apt download --print-uris "$1" | sed -n "s/.* $1_\([^ ]*\)_[^ _]*\.deb .*/\1/p")
[ -n "$version" ] || { echo "package $1 not found in Debian sid" >&2; exit 1; }
if [ ! -d "$name-$version" ]; then
  cd apt/packages
  sid_apt download "$@"
  for package in *.deb; do dpkg-deb --extract "$package" "$cache_dir/apt/tree"; done
  cd "$cache_dir"
  rm -rf apt/tree/usr/share
  mv apt/tree/usr "$name-$version"
fi
touch "$name-$version"
# Keep older versions for 30 days, because a running test bed may still be using one.
find . -maxdepth 1 -name "$name-*" -mtime +30 -exec rm -rf {} +
