package dev.skep.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.demo.DemoProcesses;
import dev.skep.testbed.demo.SimulatedDemo;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three managers end to end, with real skepd processes and without root. The dashboard and the
 * last command are also processes. Starting one for each poll would double the test's CPU time.
 */
class SimulatedDemoTest {
  @Test
  void clusterSurvivesTheLossOfItsLeaderAndServesTheDashboard(@TempDir Path files)
      throws Exception {
    Path skep = SkepLauncher.install(files).resolve("skep");
    Path directory = files.resolve("demo");
    try (DemoProcesses processes = new DemoProcesses(directory);
        HttpClient browser = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {

      String link =
          new SimulatedDemo(
                  processes,
                  SkepdCommand.uncached(),
                  skep,
                  SimulatedDemoTest::runInProcess,
                  Path.of("../examples/voting/stack.yml"))
              .run();

      // Browsers resolve the subdomains of localhost themselves, but the JDK does not.
      URI signIn = URI.create(link.replaceFirst("//[^:]+", "//127.0.0.1"));
      String cookie =
          browser
              .send(HttpRequest.newBuilder(signIn).build(), BodyHandlers.discarding())
              .headers()
              .firstValue("Set-Cookie")
              .orElseThrow()
              .replaceFirst(";.*", "");
      HttpRequest listServices =
          HttpRequest.newBuilder(signIn.resolve("/skep/v1/services"))
              .header("Cookie", cookie)
              .build();
      assertThat(browser.send(listServices, BodyHandlers.ofString()).body())
          .contains("voting_vote");
      String services =
          Command.of(skep.toString(), "service", "ls", "--socket", directory + "/node-1/skep.sock")
              .run()
              .text();
      assertThat(services).containsPattern("voting_vote .* 6/6");
    }
    assertThat(directory).doesNotExist();
  }

  private static ExecResult runInProcess(Command command) {
    return new InProcessCli(Path.of(""), command.environment())
        .run(command.arguments().stream().skip(1).toArray(String[]::new));
  }
}
