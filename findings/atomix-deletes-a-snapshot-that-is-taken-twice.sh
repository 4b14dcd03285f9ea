#!/usr/bin/env bash
# Atomix deletes its only snapshot when a second snapshot is completed at the same log index.
#
# Affects atomix-raft 3.1.12. Snapshot files are named after their index, so both snapshots share one file. The store discards
# the second snapshot as stale by deleting that file, and continues to report the first one as current. A member repeats an
# index when its log stops growing, for example when it takes a snapshot while it receives the leader's.
# Workaround: write a snapshot only if its index is greater than that of the current snapshot.
#
# Expected: one of the two snapshots remains on disk.
# Observed: "current index 7, 0 files".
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
    <dependency><groupId>io.atomix</groupId><artifactId>atomix-raft</artifactId><version>3.1.12</version></dependency>
  </dependencies>
</project>
POM
mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=lib

cat > Finding.java <<'JAVA'
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.protocols.raft.storage.snapshot.SnapshotWriter;
import io.atomix.utils.time.WallClockTimestamp;
import java.io.File;

class Finding {
  public static void main(String[] arguments) {
    File directory = new File("data");
    SnapshotStore store = RaftStorage.builder().withDirectory(directory).build().openSnapshotStore();
    for (int i = 0; i < 2; i++) {
      Snapshot snapshot = store.newTemporarySnapshot(7, new WallClockTimestamp());
      try (SnapshotWriter writer = snapshot.openWriter()) {
        writer.writeString("state");
      }
      snapshot.persist().complete();
    }
    System.out.println("current index " + store.getCurrentSnapshot().index() + ", " + directory.list().length + " files");
  }
}
JAVA
seen=$(timeout 120 "${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Finding.java 2> errors) || { cat errors >&2; exit 1; }
echo "$seen"
[ "$seen" = 'current index 7, 0 files' ]
