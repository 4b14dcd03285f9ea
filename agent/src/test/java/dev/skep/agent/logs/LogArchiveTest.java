package dev.skep.agent.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.rest.NodeLog;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogArchiveTest {
  /** A disk on which the archive holds ten small logs. */
  private static final long DISK_BYTES = 20 * 10 * LogArchive.MIN_CHARGE_BYTES;

  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private long usable = DISK_BYTES;
  private Path directory;
  private LogArchive archive;

  @BeforeEach
  void create(@TempDir Path parent) {
    directory = parent.resolve("logs");
    archive = reopen();
  }

  private LogArchive reopen() {
    return new LogArchive(directory, () -> now, _ -> new LogArchive.Space(DISK_BYTES, usable));
  }

  private NodeLog log(String stack, String container, String error) {
    now = now.plusSeconds(1);
    return new NodeLog(
        container, "task", "web.1", stack + "_web", "id", stack, now, now, true, false, error, "");
  }

  private void add(NodeLog log, byte... content) throws IOException, RuntimeFailure {
    archive.add(
        log,
        out -> {
          out.write(content);
          return true;
        });
  }

  private List<String> containers() {
    return archive.list().stream().map(NodeLog::container).toList();
  }

  @Test
  void logSurvivesARestartAndOnlyItsOwnerCanReadIt() throws Exception {
    NodeLog log = log("shop", "a", "exit 7");
    add(log, (byte) 1, (byte) 2);
    Files.createFile(directory.resolve("left-by-a-crash.tmp"));

    ArchivedLog found = reopen().find("a").orElseThrow();

    assertThat(found.log()).isEqualTo(log);
    try (InputStream in = found.open()) {
      assertThat(in.readAllBytes()).containsExactly(1, 2);
    }
    assertThat(directory.toFile().list()).hasSize(1);
    assertThat(Files.getPosixFilePermissions(directory))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    assertThat(Files.getPosixFilePermissions(found.file()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void logsExpireAfterSevenDays() throws Exception {
    add(log("shop", "a", ""));
    now = now.plus(Duration.ofDays(7));
    assertThat(reopen().list()).hasSize(1);
    now = now.plusSeconds(1);
    reopen().deleteExpired();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void crashLoopDisplacesNeitherItsFirstFailuresNorOtherStacks() throws Exception {
    add(log("quiet", "other", ""));
    for (int run = 0; run < 50; run++) {
      add(log("shop", "run" + run, run == 0 ? "exit 7" : run == 20 ? "exit 137" : "exit 1"));
    }
    assertThat(containers()).hasSize(10).contains("other", "run0", "run1", "run20", "run49");

    assertThat(archive.free(1)).isPositive();
    assertThat(containers()).hasSize(9).contains("other", "run0");
    long size = archive.sizeBytes();
    assertThat(archive.free(Long.MAX_VALUE)).isEqualTo(size);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void rejectedLogLeavesNoFile() {
    byte[] noise = new byte[(int) (3 * LogArchive.MIN_CHARGE_BYTES)];
    new Random(1).nextBytes(noise);
    assertThatThrownBy(() -> add(log("shop", "a", ""), noise)).hasMessageContaining("exceeds");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void nearlyFullDiskTakesOnlySmallLogs() throws Exception {
    byte[] noise = new byte[70 * 1024];
    new Random(1).nextBytes(noise);
    usable = DISK_BYTES / 10;

    assertThatThrownBy(() -> add(log("shop", "a", ""), noise)).hasMessageContaining("exceeds");
    add(log("shop", "b", "exit 5"), (byte) 1);
    assertThat(containers()).containsExactly("b");
  }

  @Test
  void purgeAlsoDiscardsTheLogsOfContainersThatAreRemovedLater() throws Exception {
    add(log("shop", "archived", ""));
    add(log("blog", "other", ""));
    NodeLog stopping = log("shop", "stopping", "");
    now = now.plusSeconds(1);

    archive.purge("shop");
    add(stopping);
    add(log("shop", "redeployed", ""));

    assertThat(containers()).containsExactlyInAnyOrder("other", "redeployed");
    assertThat(directory.toFile().list()).hasSize(2);
  }

  @Test
  void damagedFileIsAttributedByItsName() throws Exception {
    add(log("shop", "a", ""));
    Files.writeString(archive.find("a").orElseThrow().file(), "garbage");

    ArchivedLog found = reopen().find("a").orElseThrow();

    assertThat(found.log().stack()).isEqualTo("shop");
    assertThatThrownBy(found::open).isInstanceOf(IOException.class);
  }

  /** The parent is the membership directory, whose existence means that the node is a member. */
  @Test
  void archiveDoesNotCreateItsParent() {
    directory = directory.resolve("nested");
    archive = reopen();
    assertThatThrownBy(() -> add(log("shop", "a", ""))).isInstanceOf(IOException.class);
  }

  @Test
  void stackNameCannotEscapeTheDirectory() throws Exception {
    add(log("../x", "a", ""));
    assertThat(reopen().find("a").orElseThrow().file()).hasParentRaw(directory);
  }

  @Test
  void keeps256MibOnALargeDisk() throws Exception {
    add(log("shop", "large", ""));
    Path large = archive.find("large").orElseThrow().file();
    for (int excess = 0; excess <= 1; excess++) {
      try (RandomAccessFile sparse = new RandomAccessFile(large.toFile(), "rw")) {
        sparse.setLength((256L << 20) - LogArchive.MIN_CHARGE_BYTES + excess);
      }
      Files.setLastModifiedTime(large, FileTime.from(now));
      archive = new LogArchive(directory, () -> now, _ -> new LogArchive.Space(1L << 40, 1L << 40));

      add(log("blog", "small", ""));

      assertThat(containers()).hasSize(2 - excess);
    }
  }
}
