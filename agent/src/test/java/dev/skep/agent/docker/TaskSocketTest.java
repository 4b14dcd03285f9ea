package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.Tasks;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.wire.agent.AssignedTask;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TaskSocketTest {
  @ParameterizedTest
  @CsvSource({
    "/var/run/docker.sock,  /run/skep/skep.sock.d/tasks.sock",
    "/run/docker.sock,      /run/skep/skep.sock.d/tasks.sock",
    "//var/run/docker.sock, /run/skep/skep.sock.d/tasks.sock",
    "/run/skep/skep.sock,   /run/skep/skep.sock.d/tasks.sock",
    "/var/run,              /var/run",
    "/srv/docker.sock,      /srv/docker.sock",
  })
  void redirectsOnlyMountsOfTheDockerSocket(String source, String expected) {
    Mount mount = Mount.of(Mount.Type.BIND, source, "/target", true);
    AssignedTask task =
        Tasks.task(1).withContainer(ContainerSpec.of("a:1").mounts(List.of(mount)).build());

    AssignedTask redirected =
        new TaskSocket(Path.of("/run/skep/skep.sock"), "unix:///run/docker.sock").redirect(task);

    assertThat(redirected.spec().container().mounts()).containsExactly(mount.withSource(expected));
  }
}
