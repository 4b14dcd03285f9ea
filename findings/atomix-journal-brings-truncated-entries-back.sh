#!/usr/bin/env bash
# Truncated entries reappear when an Atomix journal is reopened.
#
# Affects atomix-storage 3.1.12 with storage level DISK. Truncation zeroes only twice the maximum entry size. Entries beyond
# that range stay in the file with valid checksums. If new entries of the same size exactly fill the zeroed range, the next
# old entry starts where the last new entry ends and is read as its successor. For example, truncating 20 entries to 1 and
# appending 7 results in 20 entries again. In a Raft log, a former leader's entries would follow those of the current leader.
# Workaround: zero the rest of the segment after each truncation and before opening a segment.
#
# Expected: 8 entries, "1 older, 7 newer".
# Observed: "1 older, 7 newer, 12 older".
# Requires JDK 25 and Maven. Downloads Atomix from Maven Central to a temporary directory. Fails if the behavior changes.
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
import java.util.ArrayList;
import java.util.List;

class Finding {
  static SegmentedJournal<String> open() {
    return SegmentedJournal.<String>builder()
        .withDirectory(new File("log"))
        .withStorageLevel(StorageLevel.DISK)
        .withNamespace(Namespace.builder().register(Namespaces.BASIC).build())
        .withMaxSegmentSize(1 << 16)
        .withMaxEntrySize(40)
        .build();
  }

  public static void main(String[] arguments) {
    try (var journal = open()) {
      for (int i = 0; i < 20; i++) {
        journal.writer().append("older");
      }
      journal.writer().truncate(1);
      for (int i = 0; i < 7; i++) {
        journal.writer().append("newer");
      }
      journal.writer().flush();
    }
    List<String> runs = new ArrayList<>();
    try (var journal = open()) {
      var reader = journal.openReader(1);
      String last = "";
      int count = 0;
      while (reader.hasNext()) {
        String entry = reader.next().entry();
        if (!entry.equals(last) && count > 0) {
          runs.add(count + " " + last);
          count = 0;
        }
        last = entry;
        count++;
      }
      runs.add(count + " " + last);
    }
    System.out.println(String.join(", ", runs));
  }
}
JAVA
seen=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" --add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED -cp 'lib/*' Finding.java 2>/dev/null)
echo "$seen"
[ "$seen" = "1 older, 7 newer, 12 older" ]
