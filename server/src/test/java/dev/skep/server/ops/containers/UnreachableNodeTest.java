package dev.skep.server.ops.containers;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.server.engineproxy.EngineAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnreachableNodeTest {
  @Test
  void errorNamesTheNodeInsteadOfTheTunnelSocket(@TempDir Path directory) {
    EngineAddress engine = EngineAddress.ofTunnel("host3", directory.resolve("s"));

    assertThatThrownBy(() -> EngineExecClient.versionPrefix(engine).toCompletableFuture().join())
        .hasMessageContaining("no response from node host3")
        .hasMessageNotContaining("unix:");
  }
}
