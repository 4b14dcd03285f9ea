package dev.skep.net.nftables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the {@code nft} process is run, with shell scripts in its place. */
@EnabledOnOs(OS.LINUX)
class NftablesTest {
  private final Path directory;
  private final NftStandIn nft;
  private final Nftables nftables;

  NftablesTest(@TempDir Path directory) {
    this.directory = directory;
    this.nft = new NftStandIn(directory);
    this.nftables = new Nftables(List.of(directory), Duration.ofMinutes(1));
  }

  @Test
  void transfersInputAndOutputThatExceedThePipeBuffer() throws IOException {
    nft.install("head -c 200000 /dev/zero >&2; cat /dev/stdin");
    String commands = "list tables\n".repeat(100_000);

    assertThat(nftables.run(commands)).isEqualTo(commands + "\n");
  }

  @Test
  void inputIsCompleteBeforeTheProcessStarts() throws IOException {
    nft.install("test -f /dev/stdin && echo file");

    assertThat(nftables.run("list tables")).isEqualTo("file\n");
  }

  @Test
  void processInheritsNoVariablesDescriptorsOrBlockedSignals() throws IOException {
    nft.install("cat /proc/$$/environ");
    assertThat(nftables.run("")).isEmpty();

    nft.install("exec ls /proc/self/fd");
    try (InputStream _ = Files.newInputStream(directory.resolve("nft"))) {
      // The last descriptor is the directory that ls reads.
      assertThat(nftables.run("").lines()).containsExactly("0", "1", "2", "3");
    }

    nft.install("exec grep SigBlk /proc/self/status");
    assertThat(nftables.run("")).matches("SigBlk:\\s0+\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          kill -KILL $$                                   | nft was ended by signal 9; if this persists
          exit 3                                          | nft exited with code 3; if this persists
          exec cat /dev/zero                              | nft printed more than 64 MiB
          echo /dev/stdin:1:5-8: Error: bad >&2; exit 1   | nftables rejected the rules: Error: bad
          """)
  void failureIsReportedAndTheNextCommandRuns(String script, String message) throws IOException {
    nft.install(script);
    assertThatThrownBy(() -> nftables.run("list tables"))
        .isInstanceOf(NftablesException.class)
        .hasMessageContaining(message);

    nft.install("echo ok");
    assertThat(nftables.run("list tables")).isEqualTo("ok\n");
  }

  @Test
  void missingProgramIsFoundOnceItIsInstalled() throws IOException {
    assertThatThrownBy(() -> nftables.run("list tables"))
        .isInstanceOf(NftablesException.class)
        .hasMessageContaining("nft is not installed; run 'apt-get install nftables'");

    nft.install("echo ok");
    assertThat(nftables.run("list tables")).isEqualTo("ok\n");
  }

  @Test
  void programThatCannotStartIsReported() throws IOException {
    nft.install("");
    Files.writeString(directory.resolve("nft"), "#!/nonexistent\n");

    assertThatThrownBy(() -> nftables.run("list tables"))
        .isInstanceOf(NftablesException.class)
        .hasMessageStartingWith("cannot start " + directory.resolve("nft"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"exec sleep 600", "exec sleep 600 >&- 2>&-"})
  void hangingProcessIsKilledAndReaped(String script) throws IOException {
    nft.install(script);
    List<ProcessHandle> before = ProcessHandle.current().children().toList();

    assertThatThrownBy(() -> new Nftables(List.of(directory), Duration.ofMillis(200)).run(""))
        .isInstanceOf(NftablesException.class)
        .hasMessageContaining("nft timed out");

    await().until(() -> ProcessHandle.current().children().allMatch(before::contains));
  }

  @Test
  void repeatedHangsDoNotEachTakeTheWholeTimeout() throws IOException {
    Duration timeout = Duration.ofSeconds(1);
    int commands = 10;
    Nftables hanging = new Nftables(List.of(directory), timeout);
    nft.install("exec sleep 600");
    long start = System.nanoTime();

    for (int i = 0; i < commands; i++) {
      assertThatThrownBy(() -> hanging.run("")).hasMessageContaining("nft timed out");
    }

    assertThat(Duration.ofNanos(System.nanoTime() - start))
        .isLessThan(timeout.multipliedBy(commands - 1));
    nft.install("echo ok");
    await().ignoreException(NftablesException.class).until(() -> hanging.run("").equals("ok\n"));
  }
}
