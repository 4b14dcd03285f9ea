#!/usr/bin/env bash
# The JVM's ahead-of-time cache, made for programs that shall start quickly, takes no class of picocli, made for such programs.
#
# JDK 25 and picocli 4.7.7, whose jar is built for Java 5. Classes of that age have no stack maps, and a cache with linked
# classes leaves them out. The training run succeeds and the cache is used, but every start reads and verifies them again.
# What cures it: to give the classes stack maps and the version of Java 6 before the training.
#
# Guessed: what the training run has loaded comes from the cache.
# Seen: the program's own class does; none of picocli's.
# Needs a JDK 25 and Maven; installs picocli from Maven Central into a temporary folder. Fails if the behaviour changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
bin=${JAVA_HOME:+$JAVA_HOME/bin/}

mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy \
  -Dartifact=info.picocli:picocli:4.7.7 -DoutputDirectory=.

cat > Finding.java <<'JAVA'
@picocli.CommandLine.Command(name = "finding")
class Finding {
  public static void main(String[] arguments) {
    new picocli.CommandLine(new Finding()).parseArgs(arguments);
  }
}
JAVA
"${bin}javac" -cp picocli-4.7.7.jar Finding.java
"${bin}jar" --create --file finding.jar Finding.class
program=(-cp finding.jar:picocli-4.7.7.jar Finding)
"${bin}java" -XX:AOTCacheOutput=cache "${program[@]}" > training.log 2>&1
"${bin}java" -XX:AOTCache=cache -Xlog:class+load:file=loaded "${program[@]}"

count() { grep -c "] $1.* source: $2" loaded || true; }
seen="from the cache: $(count Finding shared) of the program, $(count picocli shared) of picocli"
echo "$seen; from picocli's jar: $(count picocli file)"
[ "$seen" = "from the cache: 1 of the program, 0 of picocli" ] && [ "$(count picocli file)" -gt 100 ]
