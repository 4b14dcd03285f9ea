package dev.skep.server.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.ContextStore;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.install.NodeAddCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Simulated SSH hosts for the nodes of a {@link CliFixture}, which the context {@code prod} lists.
 * A host is a directory, and the script {@code fake-ssh} describes its files. Waits skip time.
 */
final class FakeSshHosts {
  private static final Duration POLL_TIME = Duration.ofSeconds(2);

  private final Path directory;
  private final InMemoryManager manager;
  private final Map<String, String> environment;
  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.now());

  FakeSshHosts(Path directory, InMemoryManager manager) throws IOException {
    this.directory = directory;
    this.manager = manager;
    environment = Map.of("HOME", directory.toString(), "PATH", directory + ":/usr/bin:/bin");
    try (InputStream script = Objects.requireNonNull(getClass().getResourceAsStream("fake-ssh"))) {
      Files.copy(script, directory.resolve("ssh"));
    }
    try (InputStream script =
        Objects.requireNonNull(NodeAddCommand.class.getResourceAsStream("remote.sh"))) {
      Files.copy(script, directory.resolve("remote.sh"));
    }
    Files.setPosixFilePermissions(
        directory.resolve("ssh"), PosixFilePermissions.fromString("rwx------"));
    Files.createFile(directory.resolve("log"));
    String cluster = manager.store().state().cluster().orElseThrow().id().toString();
    Map<String, String> addresses = new HashMap<>();
    for (Node node : manager.store().state().nodes().toList()) {
      String name = node.meta().name();
      Files.createDirectory(directory.resolve(name));
      Files.writeString(file(name, "id"), node.id().toString());
      Files.writeString(file(name, "cluster"), cluster);
      addresses.put(name, "ssh://" + name);
    }
    List<DaemonHost> socket = List.of(new DaemonHost.Unix(directory.resolve("skep.sock")));
    contexts()
        .save(
            new ContextStore.Context("prod", socket, Optional.empty(), addresses)
                .withCluster(cluster));
    contexts().use("prod");
  }

  ContextStore contexts() {
    return new ContextStore(environment);
  }

  Path file(String host, String name) {
    return directory.resolve(host).resolve(name);
  }

  /** Returns the changes to all hosts in order, such as {@code node-2 reboot}. */
  List<String> changes() throws IOException {
    return Files.readAllLines(directory.resolve("log"));
  }

  /** Advances the clock of the CLI. */
  void skipTime(Duration duration) {
    now.updateAndGet(time -> time.plus(duration));
  }

  void setTime(Instant time) {
    now.set(time);
  }

  void reportInstalledVersion(Node node) {
    Path file = file(node.meta().name(), "version");
    if (Files.exists(file)) {
      try {
        String version = Files.readString(file).strip();
        manager.changeSession(
            node.id(), it -> it.withDescription(it.description().withSkepVersion(version)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Runs a command line that has no quoted words, and returns all its output. */
  String run(int exitCode, String line, String... moreArguments) {
    return runWithInput("", exitCode, line, moreArguments);
  }

  String runWithInput(String input, int exitCode, String line, String... moreArguments) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(output, true, UTF_8);
    Invocation invocation =
        new Invocation(
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            stream,
            stream,
            false,
            environment,
            directory,
            now::get,
            _ -> {
              skipTime(POLL_TIME);
              manager.skipTime(POLL_TIME);
              manager.store().state().nodes().forEach(this::reportInstalledVersion);
            },
            _ -> () -> {});
    String[] arguments =
        Stream.concat(Stream.of(line.split(" ", -1)), Stream.of(moreArguments))
            .toArray(String[]::new);
    assertThat(RootCommand.run(invocation, arguments)).as(output::toString).isEqualTo(exitCode);
    return output.toString(UTF_8);
  }
}
