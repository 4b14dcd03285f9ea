package dev.skep.server.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Repository;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;

/** Signs in with the certified library oidc-provider, which rotates refresh tokens. */
class OidcProviderIT extends SignInScenario {
  private static final Path MODULES = Repository.resolve("target", "oidc-provider");

  @SuppressWarnings("NullAway.Init")
  private Process provider;

  @Override
  Map<String, Object> startProvider(String dashboard) throws IOException {
    Command.of(
            "npm",
            "install",
            "--ignore-scripts",
            "--no-audit",
            "--prefix=" + MODULES,
            "oidc-provider@9.16.1")
        .run(TIMEOUT)
        .orThrow();
    int port = ReservedPorts.reserve();
    provider =
        new ProcessBuilder(
                "node",
                Repository.resolve(
                        "server", "src/test/resources/dev/skep/server/daemon/oidc-provider.mjs")
                    .toString(),
                String.valueOf(port),
                MODULES.resolve("node_modules/oidc-provider/lib/index.js").toString(),
                dashboard,
                LOOPBACK)
            .directory(directory.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    setAvailable(true);
    return Map.of(
        "issuer",
        "https://127.0.0.1:" + port,
        "clientId",
        "skep",
        "scopes",
        List.of("email", "groups", "offline_access"));
  }

  @AfterEach
  void stopProvider() {
    provider.destroyForcibly().onExit().join();
  }

  private void send(String command) throws IOException {
    provider.outputWriter(UTF_8).append(command).append('\n').flush();
    assertThat(provider.inputReader(UTF_8).lines().anyMatch(command::equals)).as(command).isTrue();
  }

  @Override
  void setAvailable(boolean available) throws IOException {
    send(available ? "up" : "down");
  }

  @Override
  void rotateKey() throws IOException {
    send("rotate");
  }

  @Override
  void leaveGroup() throws IOException {
    send("leave");
  }

  @Override
  void disableUser() throws IOException {
    send("disable");
  }
}
