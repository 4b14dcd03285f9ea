package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.StoredImageView;
import dev.skep.server.http.HttpExchanges;
import dev.skep.server.rest.CliFixture.CliResult;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@code skep node rm --drain} waits for another copy of the node's pushed images. */
class CliNodeRemoveTest {
  private final CliFixture cli;

  CliNodeRemoveTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  /** Lists the image {@code web} with the given nodes, and an unused image on node-2. */
  private void listImages(Supplier<List<String>> nodes) {
    cli.router()
        .get(NativeApi.PREFIX + "/images")
        .order(-1)
        .handler(context ->
            HttpExchanges.sendJson(
                context.response(),
                200,
                ApiCodec.encode(
                    List.of(
                        new StoredImageView(
                            "old", 1, 1, Instant.EPOCH, List.of("node-2"), List.of()),
                        new StoredImageView(
                            "web", 1, 1, Instant.EPOCH, nodes.get(), List.of("web"))))));
  }

  private boolean nodeExists() {
    return cli.manager().store().state().node(OTHER).isPresent();
  }

  @Test
  void nodeIsRemovedOnceAnotherNodeStoresItsImage() {
    List<Boolean> existed = new CopyOnWriteArrayList<>();
    listImages(() -> {
      existed.add(nodeExists());
      return existed.size() == 1 ? List.of("node-2") : List.of("node-1", "node-2");
    });

    assertThat(cli.runOk("node", "rm", "--drain", "node-2")).contains("node-2: removed");

    assertThat(existed).containsExactly(true, true);
  }

  @Test
  void nodeWithTheOnlyCopyRemainsUnlessForced() {
    listImages(() -> List.of("node-2"));
    cli.runOk("node", "drain", "node-2");

    CliResult result = cli.skep("node", "rm", "--drain", "--timeout=0s", "node-2");

    assertThat(result.code()).isEqualTo(3);
    assertThat(result.err()).contains("such as node-2, store image web", "--force");
    assertThat(nodeExists()).isTrue();
    assertThat(cli.runOk("node", "rm", "--drain", "--force", "node-2")).contains("node-2: removed");
  }
}
