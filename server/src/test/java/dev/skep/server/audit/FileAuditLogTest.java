package dev.skep.server.audit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.AuditRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileAuditLogTest {
  private static final long FILE_BYTES = 8_192;

  private final List<Runnable> timers = new ArrayList<>();
  private final Path directory;
  private FileAuditLog log;
  private long seconds;

  FileAuditLogTest(@TempDir Path directory) {
    this.directory = directory;
    this.log = open();
  }

  /** Opens a log whose clock advances by one second for each record. */
  private FileAuditLog open() {
    return new FileAuditLog(
        directory, () -> Instant.ofEpochSecond(++seconds), FILE_BYTES, timers::add);
  }

  @AfterEach
  void close() {
    log.close();
  }

  private void change(String user, String request) {
    log.append(AuditRecord.of(user, "local", request));
  }

  private void reject(String user, String address) {
    log.append(AuditRecord.of(user, address, "GET /info").rejectedWith(401));
  }

  private List<AuditRecord> read(AuditQuery query) {
    return log.read(query).toCompletableFuture().join();
  }

  @Test
  void floodOfRejectionsIsBoundedAndKeepsTheRecordsOfUsers() throws IOException {
    change("alice", "POST /first");
    reject("token:ci", "192.0.2.1");
    for (int i = 0; i < 1_000; i++) {
      reject(AuditRecord.ANONYMOUS, "192.0.2.1");
      timers.removeLast().run();
    }

    assertThat(read(AuditQuery.ALL))
        .hasSizeLessThan(500)
        .extracting(AuditRecord::user)
        .startsWith("alice", "token:ci");
    try (Stream<Path> files = Files.list(directory)) {
      assertThat(files).hasSizeLessThanOrEqualTo(6);
    }
  }

  @Test
  void repeatedRejectionsAreCountedAndDoNotHideOtherClients() {
    for (int i = 0; i < 1_000; i++) {
      reject(AuditRecord.ANONYMOUS, "192.0.2.1");
    }
    reject("token:ci", "192.0.2.1");
    List<AuditRecord> during = read(AuditQuery.ALL);
    timers.removeLast().run();

    assertThat(during).hasSize(RejectionLimiter.MAX_RECORDS + 2).isEqualTo(read(AuditQuery.ALL));
    assertThat(during.stream().mapToLong(AuditRecord::count).sum()).isEqualTo(1_001);
  }

  @Test
  void rejectionsFromManyAddressesShareOneLimit() {
    for (int i = 0; i < 1_000; i++) {
      reject(AuditRecord.ANONYMOUS, "2001:db8::" + i);
    }

    assertThat(read(AuditQuery.ALL))
        .hasSize(RejectionLimiter.MAX_CLIENTS + RejectionLimiter.MAX_RECORDS + 1);
  }

  @Test
  void queryReturnsTheLatestMatchesAcrossRotatedFiles() {
    for (int i = 1; i <= 300; i++) {
      change(i % 100 == 0 ? "alice" : "bob", "POST /" + i);
    }
    Optional<Instant> since = Optional.of(Instant.ofEpochSecond(20));
    Optional<Instant> until = Optional.of(Instant.ofEpochSecond(22));

    assertThat(read(new AuditQuery(since, Optional.empty(), "alice", List.of(), "", 2)))
        .extracting(AuditRecord::request)
        .containsExactly("POST /200", "POST /300");
    assertThat(read(new AuditQuery(since, until, "", List.of("succeeded"), "POST", 9)))
        .extracting(AuditRecord::request)
        .containsExactly("POST /20", "POST /21");
  }

  @Test
  void recordsSurviveARestartWithAPartialLine() throws IOException {
    change("alice", "POST /before");
    log.close();
    Files.writeString(directory.resolve("changes.jsonl"), "{\"at\":", StandardOpenOption.APPEND);
    log = open();
    change("alice", "POST /after");

    assertThat(read(AuditQuery.ALL))
        .extracting(AuditRecord::request)
        .containsExactly("POST /before", "POST /after");
  }

  @Test
  void lostRecordsAreReportedDuringAndAfterADiskFailure() throws IOException {
    Files.delete(directory);
    Files.createFile(directory);
    change("alice", "POST /lost");
    change("alice", "POST /lost");
    AuditQuery ofBob = new AuditQuery(Optional.empty(), Optional.empty(), "bob", List.of(), "", 9);

    assertThat(read(ofBob)).extracting(AuditRecord::outcome).containsExactly(AuditRecord.LOST);

    Files.delete(directory);
    change("bob", "POST /kept");
    log.close();
    log = open();

    assertThat(read(ofBob))
        .extracting(record -> record.outcome() + " x" + record.count())
        .containsExactly("lost x2", "succeeded x1");
  }

  @Test
  void recordWithoutATimeIsSkipped() throws IOException {
    Files.writeString(directory.resolve("changes.jsonl"), "{}\nnull\n");
    change("alice", "POST /after");

    assertThat(read(AuditQuery.ALL)).hasSize(1);
  }

  @Test
  void keeps32MibOfChanges() throws IOException {
    log.close();
    log = new FileAuditLog(directory, () -> Instant.ofEpochSecond(++seconds));
    Path current = directory.resolve("changes.jsonl");
    AuditQuery latest = new AuditQuery(Optional.empty(), Optional.empty(), "", List.of(), "", 1);
    for (int i = 1; i <= 16; i++) {
      change("alice", "POST /" + i);
      assertThat(read(latest)).hasSize(1);
      String padding = " ".repeat((2 << 20) - (int) Files.size(current) - 1) + "\n";
      Files.writeString(current, padding, StandardOpenOption.APPEND);
    }
    assertThat(read(AuditQuery.ALL).getFirst().request()).isEqualTo("POST /1");

    change("alice", "POST /17");

    assertThat(read(AuditQuery.ALL).getFirst().request()).isEqualTo("POST /2");
  }
}
