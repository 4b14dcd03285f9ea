package dev.skep.server.e2e;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tutorial for three servers with the release files. */
@Tag("soak")
@Tag("release")
class ClusterTutorialIT {
  @Test
  void commandsProduceTheDocumentedOutput(@TempDir Path directory) throws IOException {
    try (SshTestBed hosts = new SshTestBed(directory, 3)) {
      hosts.publishNextRelease();
      String setup =
          "mkdir -p visits; cd visits; LOGIN=ann HOST1=node-1 HOST2=node-2 HOST3=node-3 STORAGE=%s REPOSITORY=%s\n"
              .formatted(hosts.bed().hosts().getLast().name(), hosts.prepareTutorial());
      TutorialRunner.run("docs/tutorial.md", commands -> hosts.ann(setup + commands));
    }
  }
}
