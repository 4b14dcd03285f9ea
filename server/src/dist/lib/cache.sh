# Sourced by the start scripts: may a program use the cache of loaded classes that the release has
# for it? It holds classes as they were, so it must never meet other jars, or old code would run.
#
# The JVM tells a jar by its time and size (some builds of JDK 25 do not even look at those), and
# copying may lose times. So all jars of a release have one time that is drawn from their contents:
# no two releases share it, and if it is lost it can be found again. lib/skepd.jars lists them all,
# lib/skep.jars the few that the command line has to look at.

list() { # time, size and name of each jar, a line each
  stat -L -c '%Y %s %n' "$@" 2>&1
}

draw_time() { # of jars, between 2000 and 2008, before anything that replaces newer times
  sum=$(cat "$@" | sha256sum) && echo $((946684800 + 0x${sum%"${sum#???????}"}))
}

restore_time() { # time and jars, in the working directory; prints why it cannot
  time=$1
  shift
  if ! [ -w "$1" ]; then
    echo "The times of the files in $PWD are not those of the release: run skep version once as a" \
      "user who may write there, or copy with times (cp -a)."
  elif [ "$(draw_time "$@" 2> /dev/null)" != "$time" ] || ! touch -d "@$time" "$@"; then
    echo "The jars in $PWD are not those of one release: install it anew."
  fi
}

choose_cache() { # program, lib, the JVM option for its cache; sets $cache to that, or to why not
  cache=$3
  names='' expected='' drawn=''
  while read -r time size jar; do
    drawn=$time names="$names $jar"
    expected="$expected$time $size $jar
"
  done < "$2/$1.jars"
  # shellcheck disable=SC2086,SC2046  # names are words
  if [ "$(cd "$2" && list $names)" != "${expected%?}" ]; then
    reason=$(cd "$2" && restore_time "$drawn" $(cut -d' ' -f3 skepd.jars))
    [ -z "$reason" ] || cache=-Dskep.uncached=$reason
  fi
}
