package dev.skep.server.daemon;

import static org.awaitility.Awaitility.await;

import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A real Gitea on the loopback address, whose administrator is {@code ann}. */
final class GiteaServer implements AutoCloseable {
  static final String PASSWORD = "password-of-the-test";

  private final Path directory;
  private final String url;
  private Process process;

  /**
   * Starts a server.
   *
   * @param scheme {@code http}, or {@code https} if the directory has cert.pem and key.pem
   */
  GiteaServer(Path directory, String scheme) throws IOException {
    int port = ReservedPorts.reserve();
    this.directory = directory;
    this.url = scheme + "://127.0.0.1:" + port;
    Files.writeString(
        directory.resolve("app.ini"),
        """
        I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
        [server]
        PROTOCOL = %s
        HTTP_ADDR = 127.0.0.1
        HTTP_PORT = %d
        ROOT_URL = %s/
        CERT_FILE = %4$s/cert.pem
        KEY_FILE = %4$s/key.pem
        DISABLE_SSH = true
        [database]
        DB_TYPE = sqlite3
        [security]
        INSTALL_LOCK = true
        """
            .formatted(scheme, port, url, directory));
    start();
    createUser("ann", "--admin=true");
  }

  void createUser(String name, String... options) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "admin",
                "user",
                "create",
                "--username=" + name,
                "--email=" + name + "@example.com",
                "--password=" + PASSWORD,
                "--must-change-password=false"));
    arguments.addAll(List.of(options));
    command(arguments.toArray(String[]::new)).run().orThrow();
  }

  Command command(String... arguments) {
    List<String> program =
        List.of(
            Prerequisites.gitea().toString(),
            "--work-path=" + directory,
            "--config=" + directory.resolve("app.ini"));
    return Command.of(program, arguments);
  }

  void start() throws IOException {
    process =
        command("web")
            .processBuilder()
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("gitea.log").toFile())
            .start();
    await()
        .atMost(Duration.ofMinutes(3))
        .until(() -> Command.of("curl", "-fsk", url + "/api/v1/version").run().succeeded());
  }

  /** Returns the URL without a trailing slash. */
  String url() {
    return url;
  }

  /** Sends a request as the administrator. The options are those of curl. */
  ExecResult api(String path, String... options) {
    return Command.of(
            List.of("curl", "-fsSk", "-u", "ann:" + PASSWORD, url + "/api/v1/" + path), options)
        .run();
  }

  /** Kills the server, which can be started again. */
  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
