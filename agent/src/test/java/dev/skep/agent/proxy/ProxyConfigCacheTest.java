package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.ProxyFixtures.config;
import static dev.skep.agent.proxy.ProxyFixtures.entry;
import static dev.skep.agent.proxy.ProxyFixtures.host;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Route;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProxyConfigCacheTest {
  private static final String DIGEST = "ab".repeat(32);
  private static final List<Payload> KEYS = List.of(new Payload(DIGEST, Bytes.utf8("key")));
  private static final ProxyConfig CONFIG =
      config(host(DIGEST, entry(Route.of("a.test", 80)))).withPersistent(true);
  private static final DesiredProxy DESIRED =
      DesiredProxy.UNKNOWN
          .withTasks(Set.of(new Id(0, 1)))
          .withUpdate(new ProxyUpdate(CONFIG, KEYS));

  private final Path directory;
  private final Path file;
  private final ProxyConfigCache cache;

  ProxyConfigCacheTest(@TempDir Path directory) {
    this.directory = directory;
    file = directory.resolve("proxy");
    cache = new ProxyConfigCache(file);
    assertThat(cache.update(DESIRED)).isEmpty();
  }

  private static DesiredProxy changedTo(ProxyConfig config) {
    return DESIRED.withUpdate(new ProxyUpdate(config, List.of()));
  }

  @Test
  void fileHasTheCertificatesOfEarlierUpdatesAndIsPrivate() throws IOException {
    cache.update(changedTo(CONFIG.withAccessLog(true)));

    assertThat(new ProxyConfigCache(file).load())
        .contains(new ProxyUpdate(CONFIG.withAccessLog(true), KEYS));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  @Test
  void fileIsDeletedWithTheSettingOrTheLastTask() {
    for (DesiredProxy next :
        List.of(changedTo(CONFIG.withPersistent(false)), DESIRED.withTasks(Set.of()))) {
      cache.update(DESIRED);
      cache.update(DesiredProxy.UNKNOWN);
      assertThat(file).exists();

      cache.update(next);
      assertThat(directory).isEmptyDirectory();
    }
  }

  @Test
  void outdatedFileIsDeletedIfItCannotBeReplaced() throws IOException {
    Files.createDirectories(directory.resolve("proxy.next/obstacle"));

    assertThat(cache.update(changedTo(CONFIG.withAccessLog(true))).orElseThrow())
        .contains("cannot update " + file);
    assertThat(file).doesNotExist();
  }

  @Test
  void corruptFileIsIgnoredAndLeftoversAreDeleted() throws IOException {
    Files.writeString(file, "corrupt");
    Path leftover = Files.writeString(directory.resolve("proxy.next"), "key");

    assertThat(new ProxyConfigCache(file).load()).isEmpty();
    assertThat(leftover).doesNotExist();
  }
}
