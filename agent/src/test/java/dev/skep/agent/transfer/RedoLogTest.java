package dev.skep.agent.transfer;

import static dev.skep.agent.transfer.ChangeHistory.BLOCK_BYTES;
import static dev.skep.agent.transfer.ChangeHistory.MAX_BYTES;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.transfer.PassPlan.Base;
import dev.skep.net.netlink.FileHandle;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Writes the log of one file that has a changed block and has grown, and applies it to a copy. */
@EnabledOnOs(OS.LINUX)
class RedoLogTest {
  private static final String PATH = "/volume/table";
  private static final String BEFORE = "a".repeat(2 * BLOCK_BYTES);
  private static final String AFTER = "b" + BEFORE + "end";

  @TempDir private Path directory;
  private Path original;
  private Path copy;
  private Path history;
  private byte[] log;
  private boolean verify = true;

  @BeforeEach
  void writeLog() throws IOException {
    original = create("capture", AFTER);
    copy = create("data", BEFORE);
    history = directory.resolve("changes");
    String version = list(original, PATH).version();
    new ChangeHistory().write(history, List.of(entry("first", "second", 0)), MAX_BYTES);
    readHistory().write(history, List.of(entry("second", version, 2)), MAX_BYTES);
    log = write("true first " + PATH, Long.MAX_VALUE);
  }

  @Test
  void logCanBeAppliedAgainAfterAnyStep() throws IOException {
    AtomicInteger remaining = new AtomicInteger(-1);
    for (int steps = 0; remaining.get() < 0; steps++) {
      Files.writeString(copy, BEFORE);
      remaining.set(steps);
      try {
        apply(
            log,
            base(PATH),
            _ -> {
              if (remaining.getAndDecrement() == 0) {
                throw new IOException("crash");
              }
            });
        assertThat(steps).isGreaterThan(3);
      } catch (IOException e) {
        assertThat(e).hasMessage("crash");
      }

      assertThat(apply(log)).isEqualTo(Map.of(PATH, list(copy, PATH).version()));
      assertThat(copy).hasContent(AFTER);
      assertThat(Files.getLastModifiedTime(copy)).isEqualTo(Files.getLastModifiedTime(original));
    }
  }

  @Test
  void tornOrDamagedLogIsDetectedBeforeAWrongByteIsWritten() throws IOException {
    for (int at = 0; at < log.length; at += at > 50 && at < BLOCK_BYTES - 500 ? 500 : 1) {
      byte[] torn = Arrays.copyOf(log, at);
      byte[] damaged = log.clone();
      damaged[at] ^= 0x20;

      assertThatThrownBy(() -> apply(torn)).isInstanceOf(ProtocolException.class);
      assertThatThrownBy(() -> apply(damaged)).isInstanceOf(ProtocolException.class);
      assertThat(Files.readString(copy)).isLowerCase();
    }
  }

  @Test
  void missingRecordIsDetected() {
    int third = 2 * RedoRecord.OVERHEAD_BYTES + BLOCK_BYTES;
    System.arraycopy(log, third, log, RedoRecord.OVERHEAD_BYTES, log.length - third);

    assertThatThrownBy(() -> apply(log)).hasMessageContaining("wrong checksum");
  }

  @ParameterizedTest
  @CsvSource({
    "1, 2, 0, 1, listed size",
    "0, 2, 16388, 1, outside its file",
    "0, 2, 9223372036854775807, 9, outside its file",
    "0, 2, -1, 1, invalid header",
    "0, 3, 1, 9223372036854775807, outside its file",
    "0, 5, 0, 1, malformed metadata",
    "0, 9, 0, 0, no metadata"
  })
  void recordWithAValidChecksumStaysInsideItsFile(
      long excess, byte type, long offset, long length, String problem) throws IOException {
    ByteArrayOutputStream forged = new ByteArrayOutputStream();
    try (RedoRecord record = new RedoRecord()) {
      record.write(forged, RedoRecord.FILE, 0, AFTER.length() + excess);
      record.write(forged, type, offset, length);
    }

    assertThatThrownBy(() -> apply(forged.toByteArray())).hasMessageContaining(problem);
    assertThat(Files.readString(copy)).startsWith(BEFORE).hasSizeLessThanOrEqualTo(AFTER.length());
  }

  @Test
  void linksAreNotFollowed() throws IOException {
    Path outside = create("outside", BEFORE);
    Files.createSymbolicLink(copy.resolveSibling("link"), directory.resolve("outside"));
    assertThat(apply(log, base("/volume/link/new"), _ -> {})).isEmpty();

    Base listed = base(PATH);
    Files.delete(copy);
    Files.createSymbolicLink(copy, outside);
    assertThat(apply(log, listed, _ -> {})).isEmpty();

    assertThat(outside).hasContent(BEFORE);
    assertThat(outside.resolveSibling("new")).doesNotExist();
    assertThatThrownBy(() -> write("true first /volume/../outside/table", Long.MAX_VALUE))
        .isInstanceOf(ProtocolException.class);
  }

  @Test
  void fileIsOmittedIfItsBaseIsUnknownOrItsChangesDoNotFit() throws IOException {
    assertThat(apply(write("false unknown " + PATH, Long.MAX_VALUE))).isEmpty();
    assertThat(apply(write("false first " + PATH, BLOCK_BYTES))).isEmpty();
    assertThat(copy).hasContent(BEFORE);
  }

  @Test
  void logThatExceedsTheRequestedSizeIsDiscarded() throws IOException {
    RedoLog stored = RedoLog.of(directory);
    try (FileTree data = new FileTree(directory.resolve("data"))) {
      assertThatThrownBy(() ->
              stored.receive(
                  it -> it.write(log),
                  log.length - 1,
                  List.of(base(PATH)),
                  _ -> true,
                  data,
                  _ -> {}))
          .hasMessageContaining("exceeds the requested size");
    }
    assertThat(stored.size()).isZero();
    assertThat(copy).hasContent(BEFORE);
  }

  @Test
  void checksumOfTheFileRevealsABlockThatTheLogLacks() throws IOException {
    assertThatThrownBy(() -> apply(write("true second " + PATH, Long.MAX_VALUE)))
        .hasMessage("./table differs");
  }

  @Test
  void checksumThatWasNotRequestedIsRejected() {
    verify = false;

    assertThatThrownBy(() -> apply(log)).hasMessageContaining("not requested");
  }

  @Test
  void historyForgetsOldCapturesAndIsIgnoredIfDamaged() throws IOException {
    for (int captures = 2; captures <= 8; captures++) {
      assertThat(readHistory().between("first", "second")).isNotNull();
      readHistory().write(history, List.of(), MAX_BYTES);
    }
    assertThat(readHistory().between("first", "second")).isNull();

    byte[] content = Files.readAllBytes(history);
    content[3] ^= 1;
    assertThat(ChangeHistory.read(Files.write(history, content))).isNull();
  }

  private Path create(String name, String content) throws IOException {
    return Files.writeString(
        Files.createDirectory(directory.resolve(name)).resolve("table"), content);
  }

  private static ChangeHistory.Entry entry(String from, String to, int block) {
    return new ChangeHistory.Entry(from, to, BitSet.valueOf(new long[] {1L << block}), 0);
  }

  private ChangeHistory readHistory() throws IOException {
    return Objects.requireNonNull(ChangeHistory.read(history));
  }

  private static ListedFile list(Path file, String path) {
    try (FileHandle handle = FileHandle.of(file)) {
      String[] version = ListedFile.versionOf(handle.status()).split("@", 2);
      return new ListedFile('f', handle.status().size(), "", 1, 0, version[0], version[1], path);
    }
  }

  private Base base(String newPath) {
    return new Base(list(original, newPath), "first", list(copy, PATH));
  }

  private byte[] write(String request, long maxBytes) throws IOException {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    try (RedoWriter writer =
        new RedoWriter(directory.resolve("capture"), readHistory(), output, _ -> {})) {
      byte[] line = (request + "\0").getBytes(ISO_8859_1);
      writer.write(new NulLines(new ByteArrayInputStream(line)), maxBytes);
    }
    return output.toByteArray();
  }

  private Map<String, String> apply(byte[] records) throws IOException {
    return apply(records, base(PATH), _ -> {});
  }

  private Map<String, String> apply(byte[] records, Base base, FileCopier.Meter meter)
      throws IOException {
    try (FileTree data = new FileTree(directory.resolve("data"));
        RedoApplier applier =
            new RedoApplier(
                new ByteArrayInputStream(records),
                data,
                meter,
                _ -> verify,
                file -> {
                  throw new IllegalStateException(file.name() + " differs");
                })) {
      return applier.apply(_ -> base);
    }
  }
}
