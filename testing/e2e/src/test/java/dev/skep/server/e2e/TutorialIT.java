package dev.skep.server.e2e;

import dev.skep.api.model.Ingress;
import dev.skep.server.SkepLauncher;
import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the tutorial and the README on a host with a real Docker Engine, and
 * compares their output with the page.
 */
class TutorialIT {
  /** There is no internet access, so the test bed's BusyBox image replaces these public images. */
  private static final List<String> PUBLIC_IMAGES = List.of("busybox:1.37", "nginx:1.27");

  @TempDir private Path directory;

  @Test
  void readmeCommandsProduceTheDocumentedOutput() throws IOException {
    run("README.md");
  }

  @Test
  void tutorialCommandsProduceTheDocumentedOutput() throws IOException {
    run("docs/getting-started.md");
  }

  private void run(String page) throws IOException {
    Prerequisites.requireRoot("a test bed");
    Prerequisites.ensureForTutorial();
    TestBed bed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(1)
            .engines(Engines.configuredOr(Engines.INSTALLED))
            .start();
    try (RealCluster cluster = RealCluster.uninitialized(bed)) {
      Host host = cluster.host(1);
      cluster.startDaemon(host);
      PUBLIC_IMAGES.forEach(
          name -> host.docker("tag", cluster.image("skep/web:1"), name).orThrow());
      if (!page.equals("README.md")) {
        String proxy = ExampleImages.ROUTES.publish(bed, Repository.PACKAGES).get("PROXY_IMAGE");
        host.docker("tag", Objects.requireNonNull(proxy), Ingress.Spec.DEFAULTS.image()).orThrow();
      }
      String setup =
          "cd %s; export PATH=%s:$PATH; exec 2>&1\n"
              .formatted(
                  Files.createDirectory(host.directory().resolve("hello")),
                  SkepLauncher.install(host.directory(), RealCluster.socket(host)));
      // Each host has its own /run, so the default socket path can be used.
      host.exec("mkdir", "/run/skep").orThrow();
      host.exec("ln", "-s", RealCluster.socket(host).toString(), "/run/skep/skep.sock").orThrow();
      TutorialRunner.run(
          page,
          commands -> host.exec(List.of("bash", "-ec", setup + commands), RealCluster.TIMEOUT));
    }
  }
}
