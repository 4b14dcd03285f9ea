#!/usr/bin/env bash
# The JVM's ahead-of-time (AOT) cache excludes all picocli classes, which slows down CLI startup.
#
# Affects JDK 25 with picocli 4.7.7, whose JAR targets Java 5. Java 5 classes have no stack maps, and a cache with linked
# classes excludes them. The training run succeeds and the cache is used, but every start loads and verifies these classes again.
# Workaround: add stack maps to the classes and set their version to Java 6 before the training run.
#
# Expected: every class that the training run loaded comes from the cache.
# Observed: the program's own class comes from the cache, but no picocli class does.
# Requires JDK 25 and Maven. Downloads picocli from Maven Central to a temporary directory. Fails if the behavior changes.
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
