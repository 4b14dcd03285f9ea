package dev.skep.server.leader.git;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.Access;
import dev.skep.api.model.GitSourceSpec;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class DownloadQueueTest {
  private final DownloadQueue queue = new DownloadQueue(Duration.ZERO);

  private static GitSourceSpec source(String name) {
    return GitSourceSpec.of("https://git.example/" + name, name);
  }

  private static GitSourceSpec ofDeployer(String name) {
    return source(name).withAccess(Access.deployer(List.of("slow-*")));
  }

  @Test
  void sourcesOfOneDeployerCannotTakeAllDownloads() throws Exception {
    String other =
        queue.run(
            ofDeployer("a"),
            () ->
                queue.run(
                    ofDeployer("b"),
                    () -> {
                      assertThatThrownBy(() -> queue.run(ofDeployer("c"), () -> "done"))
                          .isInstanceOf(GitException.class)
                          .hasMessageContaining("for those of stack slow-*");
                      return queue.run(source("other"), () -> "done");
                    }));

    assertThat(other).isEqualTo("done");
    assertThat(queue.run(ofDeployer("c"), () -> "done")).isEqualTo("done");
  }
}
