package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ProxyHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DockerProxyHostTest {
  @Test
  void startsNoCommandWhileAbandonedOneIsRunning(@TempDir Path directory) throws Exception {
    try (FakeEngine engine = new FakeEngine(directory.resolve("docker.sock"));
        DockerRuntime runtime = runtime(engine, directory)) {
      engine
          .stub("/containers/proxy/exec", 201, "{\"Id\":\"check\"}")
          .stub("/exec/check/start", 500, "{\"message\":\"the stream failed\"}")
          .stub("/exec/check/json", 200, "{\"Running\":true}");
      ProxyHost host = runtime.proxyHost().orElseThrow();
      ContainerHandle container = new ContainerHandle(Tasks.NODE, "proxy", Duration.ZERO);
      ThrowingCallable check = () -> host.execute(container, List.of("haproxy", "-c"));

      assertThatThrownBy(check).hasMessageContaining("the stream failed");
      assertThatThrownBy(check).hasMessageContaining("the previous 'haproxy' is still running");

      engine.stub("/exec/check/json", 200, "{\"Running\":false}");
      assertThatThrownBy(check).hasMessageContaining("the stream failed");
    }
  }

  private static DockerRuntime runtime(FakeEngine engine, Path directory) {
    TaskSocket socket = new TaskSocket(directory.resolve("skep.sock"), engine.address());
    return new DockerRuntime(
        new DockerRuntime.Settings(
            Tasks.NODE, engine.address(), directory, "test", Path.of("/proc"), socket),
        DockerRuntime::defaultMtu);
  }
}
