# Sourced by the launcher scripts to decide whether the class cache in the release can be used. The
# cache contains copies of the classes, so using it with different JARs would run stale code.
#
# The JVM identifies a JAR by its modification time and size (some JDK 25 builds do not check either),
# and copying files can reset modification times. All JARs in a release therefore share one modification
# time that is derived from their contents. It differs between releases and can be recomputed if it is
# lost. lib/skepd.jars lists all JARs, and lib/skep.jars lists the subset that the CLI must check.

stat_jars() { # Prints the modification time, size, and name of each JAR, one per line.
  stat -L -c '%Y %s %n' "$@" 2>&1
}

# Derives a timestamp from the contents of the given JARs. It falls between 2000 and 2008, early enough
# to be unaffected by tools that clamp newer timestamps.
content_mtime() {
  sum=$(cat "$@" | sha256sum) && echo $((946684800 + 0x${sum%"${sum#???????}"}))
}

# Restores modification time $1 on the JARs in the remaining arguments, which are relative to the
# working directory. Prints the reason if it fails.
restore_mtime() {
  time=$1
  shift
  if ! [ -w "$1" ]; then
    echo "The modification times of the files in $PWD do not match the release: run 'skep version' once as a" \
      "user with write access to that directory, or preserve timestamps when copying (cp -a)."
  elif [ "$(content_mtime "$@" 2> /dev/null)" != "$time" ] || ! touch -d "@$time" "$@"; then
    echo "The jars in $PWD do not match the release: reinstall skep."
  fi
}

# Sets $cache to the JVM option $3 if the cache is usable, or else to a system property with the reason.
# $1 is the program name (skep or skepd), and $2 is the lib directory.
choose_cache() {
  cache=$3
  names='' expected='' release_mtime=''
  while read -r time size jar; do
    release_mtime=$time names="$names $jar"
    expected="$expected$time $size $jar
"
  done < "$2/$1.jars"
  # shellcheck disable=SC2086,SC2046  # Word splitting is intended.
  if [ "$(cd "$2" && stat_jars $names)" != "${expected%?}" ]; then
    reason=$(cd "$2" && restore_mtime "$release_mtime" $(cut -d' ' -f3 skepd.jars))
    [ -z "$reason" ] || cache=-Dskep.uncached=$reason
  fi
}
