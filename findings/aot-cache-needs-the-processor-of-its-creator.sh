#!/usr/bin/env bash
# The JVM runs the machine code in an ahead-of-time (AOT) cache without checking that the processor supports it.
#
# Affects JDK 25 on amd64. The cache includes the adapters between interpreted and compiled code, which use AVX
# instructions if the processor that created the cache has them.
# Workaround: create the cache with -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching.
#
# Expected: on an older processor, the JVM generates new adapters or rejects the cache.
# Observed: the JVM stops with SIGILL.
# Requires JDK 25, qemu-user, and a processor with AVX. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
bin=$(dirname "$(realpath "$(command -v "${JAVA_HOME:+$JAVA_HOME/bin/}java")")")

cat > Finding.java <<'JAVA'
class Finding {
  public static void main(String[] arguments) {
    System.out.printf("%.1f%n", java.util.stream.DoubleStream.iterate(0, x -> x + 1).limit(100_000).sum());
  }
}
JAVA
"$bin/javac" Finding.java
"$bin/jar" --create --file finding.jar Finding.class

runs_without_avx() { # Creates and uses a cache with the given JVM options.
  local program=("$@" -XX:+UseSerialGC -XX:-CreateCoredumpOnCrash -cp finding.jar Finding)
  "$bin/java" -XX:AOTCacheOutput=cache "${program[@]}" > training.log 2>&1
  qemu-x86_64 -cpu Nehalem "$bin/java" -XX:AOTCache=cache "${program[@]}" > output 2>&1
}
runs_without_avx -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching
runs_without_avx || true
grep SIGILL output
