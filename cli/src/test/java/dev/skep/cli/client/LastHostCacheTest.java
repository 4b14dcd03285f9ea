package dev.skep.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.platform.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LastHostCacheTest {
  private static final String HOSTS = "https://a,https://b,https://c";

  @TempDir private Path home;
  @TempDir private Path temporary;

  private LastHostCache cache(String hosts) {
    return new LastHostCache(
        DaemonHost.parseList(hosts),
        Map.of("HOME", home.toString(), "TMPDIR", temporary.toString()));
  }

  private Path entry() throws IOException {
    try (Stream<Path> files = Files.list(home.resolve(".cache/skep"))) {
      return files.findFirst().orElseThrow();
    }
  }

  @Test
  void remembersAHostForEachList() {
    cache(HOSTS).save(2);
    assertThat(cache(HOSTS).load()).isEqualTo(2);
    assertThat(cache("https://x,https://c").load()).isZero();
  }

  @Test
  void ignoresAnEntryThatNamesNoListedHost() throws IOException {
    cache(HOSTS).save(1);
    Files.writeString(entry(), "https://other:2377\n");
    assertThat(cache(HOSTS).load()).isZero();
  }

  @Test
  void forgetsAHostThatIgnoresTheToken() throws IOException {
    String mixed = "https://a,https://b,ssh://c";
    cache(mixed).save(2);
    assertThat(cache(mixed).load()).isEqualTo(2);

    Files.setLastModifiedTime(entry(), FileTime.fromMillis(0));
    assertThat(cache(mixed).load()).isZero();
  }

  @Test
  void recognizesTheFilesOfOtherUsers() throws IOException {
    Path own = Files.createFile(home.resolve("own"));
    assertThat(PrivateFiles.isOwned(own, temporary)).isTrue();

    Path foreign = temporary.getRoot();
    if (Files.getOwner(own).getName().equals("root")) {
      foreign = Files.setAttribute(own, "unix:uid", 65_534);
    }
    assertThat(PrivateFiles.isOwned(foreign, temporary)).isFalse();
  }

  @Test
  void prefersTheNewerEntryAfterTheHomeDirectoryBecameReadOnly() throws IOException {
    cache(HOSTS).save(1);
    Files.setLastModifiedTime(entry(), FileTime.fromMillis(0));
    new LastHostCache(DaemonHost.parseList(HOSTS), Map.of("TMPDIR", temporary.toString())).save(2);
    assertThat(cache(HOSTS).load()).isEqualTo(2);
  }

  @Test
  void concurrentCommandsNeverLoseTheEntry() {
    cache(HOSTS).save(1);
    Runnable command =
        () -> {
          for (int i = 0; i < 50; i++) {
            cache(HOSTS).save(1 + i % 2);
            assertThat(cache(HOSTS).load()).isIn(1, 2);
          }
        };
    CompletableFuture<Void> other = CompletableFuture.runAsync(command);
    command.run();
    other.join();
  }
}
