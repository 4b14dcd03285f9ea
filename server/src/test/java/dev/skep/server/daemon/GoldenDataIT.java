package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.state.FeatureLevel;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.ClusterVersionView;
import dev.skep.server.SkepdCommand;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.testbed.ReservedPorts;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens a manager's data directory and a backup from each feature level. {@code make golden} writes
 * the archive of the current level. Its certificates are valid for 19 years.
 */
class GoldenDataIT {
  private static final String STACK =
      """
      services:
        web:
          image: web:1
          environment: {GREETING: hello}
          ports: ["8080:80"]
          secrets: [password]
          configs: [settings]
          deploy: {replicas: 2, restart_policy: {delay: 10ms}}
        db:
          image: db:1
          deploy: {mode: global, restart_policy: {delay: 10ms}}
      secrets: {password: {file: content.txt}}
      configs: {settings: {file: content.txt}}
      """;

  private final Path files;

  GoldenDataIT(@TempDir Path files) {
    this.files = files;
  }

  static IntStream levels() {
    return IntStream.rangeClosed(FeatureLevel.INITIAL, FeatureLevel.supported());
  }

  @ParameterizedTest
  @MethodSource("levels")
  void opensDataDirectoryAndRestoresBackup(int level) throws Exception {
    Path archive = Path.of("src/test/data/golden/level-" + level + ".zip");
    if (level == FeatureLevel.supported() && Boolean.getBoolean("skep.golden.write")) {
      record(archive);
    }
    Path directory = files.resolve("read");
    try (FileSystem zip = FileSystems.newFileSystem(archive)) {
      copy(zip.getPath("/"), directory);
    }
    useReservedPorts(directory.resolve("data/member/node.json"));
    try (SkepdProcess manager = launch(directory)) {
      assertRecordedState(manager, level);
      assertThat(manager.log()).doesNotContain("ERROR", "discarding", "quarantine");

      manager.skep("swarm", "leave", "--force").orThrow();
      manager
          .skep(
              "backup",
              "restore",
              "-i",
              "backup.key",
              "--advertise-addr",
              manager.listen,
              "backup.age")
          .orThrow();
      assertRecordedState(manager, level);
    }
  }

  private static void assertRecordedState(SkepdProcess manager, int level) {
    awaitTasks(manager, 4);
    assertThat(manager.api.get("/cluster/version", ClusterVersionView.class).featureLevel())
        .isEqualTo(level);
    assertThat(manager.skep("service", "inspect", "app_web").stdout())
        .contains("GREETING=hello", "8080", "app_password");
    assertThat(manager.skep("config", "inspect", "--pretty", "app_settings").orThrow().stdout())
        .contains("golden content");
    manager.skep("service", "scale", "--detach", "app_web=4").orThrow();
    awaitTasks(manager, 5);
  }

  private void record(Path archive) throws Exception {
    Path directory = files.resolve("write");
    try (SkepdProcess manager = launch(directory)) {
      await().atMost(Duration.ofMinutes(2)).until(manager::isReady);
      manager.init();
      manager.skep("swarm", "ca", "--rotate", "--cert-expiry", "170000h").orThrow();
      Files.writeString(directory.resolve("stack.yml"), STACK);
      Files.writeString(directory.resolve("content.txt"), "golden content");
      manager.skep("stack", "deploy", "-c", "stack.yml", "app").orThrow();
      manager.compactLog();
      // This change is only in the Raft log, and the stack's creation is only in the snapshot.
      manager.skep("service", "scale", "--detach", "app_web=3").orThrow();
      awaitTasks(manager, 4);
      String recipient =
          manager.skep("backup", "keygen", "-o", "backup.key").orThrow().stdout().strip();
      manager.skep("backup", "create", "-r", recipient, "-o", "backup.age").orThrow();
      manager.terminate();
    }
    Files.deleteIfExists(archive);
    try (FileSystem zip = FileSystems.newFileSystem(archive, Map.of("create", "true"))) {
      for (String name : List.of("data", "backup.key", "backup.age")) {
        copy(directory.resolve(name), zip.getPath(name));
      }
    }
  }

  /** Replaces the recorded ports, which another process may be using now. */
  private static void useReservedPorts(Path file) throws IOException {
    String json = Files.readString(file);
    MemberRecord record = ApiCodec.decode(json, MemberRecord.class);
    Files.writeString(
        file,
        json.replace(record.apiAddress(), "127.0.0.1:" + ReservedPorts.reserve())
            .replace(record.raftAddress(), "127.0.0.1:" + ReservedPorts.reserve()));
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path file : all.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }

  private static SkepdProcess launch(Path directory) throws IOException {
    return SkepdProcess.launch(SkepdProcess.named("golden", SkepdCommand.commandLine()), directory);
  }

  private static void awaitTasks(SkepdProcess manager, int count) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          assertThat(manager.isReady() && manager.info().controlAvailable())
              .as(manager::log)
              .isTrue();
          assertThat(manager.runningTasks())
              .as(() ->
                  manager.skep("stack", "ps", "--no-trunc", "app").stdout()
                      + manager.skep("node", "ls").stdout()
                      + manager.log())
              .isEqualTo(count);
        });
  }
}
