#!/usr/bin/env bash
# A reader that tails an Atomix journal reads 512 KiB from the file for each entry, even if the entry is only a few bytes.
#
# Affects atomix-storage 3.1.12 with storage level DISK. A reader at the end of the journal refills its buffer for every new
# entry. The buffer is twice the maximum entry size, so it is 512 KiB when entries are limited to 256 KiB. Checking whether
# there is another entry costs the same again. In a three-node cluster, the leader reads for itself and for both followers,
# so every small commit moves megabytes through the CPU caches.
# Workaround: serve recently written entries from memory, and use the file reader only for older entries.
#
# Expected: a few kilobytes per entry.
# Observed: 512 KiB per entry.
# Requires Linux, JDK 25, and Maven. Downloads Atomix from Maven Central to a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.atomix</groupId><artifactId>atomix-storage</artifactId><version>3.1.12</version></dependency>
  </dependencies>
</project>
POM
mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=lib

cat > Finding.java <<'JAVA'
import io.atomix.storage.StorageLevel;
import io.atomix.storage.journal.SegmentedJournal;
import io.atomix.utils.serializer.Namespace;
import io.atomix.utils.serializer.Namespaces;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;

class Finding {
  /** Returns the number of bytes that this process has read, including from the page cache. */
  static long read() throws Exception {
    return Files.lines(Path.of("/proc/self/io"))
        .filter(line -> line.startsWith("rchar"))
        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
        .sum();
  }

  public static void main(String[] arguments) throws Exception {
    try (var journal =
        SegmentedJournal.<String>builder()
            .withDirectory(new File("log"))
            .withStorageLevel(StorageLevel.DISK)
            .withNamespace(Namespace.builder().register(Namespaces.BASIC).build())
            .withMaxSegmentSize(8 << 20)
            .withMaxEntrySize(256 << 10)
            .build()) {
      // Extend the file to its final size, so that each read fills the whole buffer.
      try (var file = new java.io.RandomAccessFile(new File("log").listFiles()[0], "rw")) {
        file.setLength(8 << 20);
      }
      var reader = journal.openReader(1);
      int entries = 1000;
      long before = 0;
      for (int i = -10; i < entries; i++) {
        if (i == 0) {
          before = read();
        }
        journal.writer().append("an entry");
        if (!reader.hasNext() || !reader.next().entry().equals("an entry")) {
          throw new IllegalStateException("the appended entry could not be read");
        }
      }
      System.out.println((read() - before) / entries / 1024 + " KiB");
    }
  }
}
JAVA
seen=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" --add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED -cp 'lib/*' Finding.java 2>/dev/null)
echo "$seen"
[ "$seen" = "512 KiB" ]
