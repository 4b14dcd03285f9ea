package dev.skep.cli.command.image;

import static dev.skep.cli.command.image.FakeDocker.digest;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.ScriptedDaemon;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.image.FakeDocker.Engine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ImageCommandsTest {
  @TempDir Path home;

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
  private FakeLayerStore cluster;

  @BeforeEach
  void startCluster() throws IOException {
    cluster = new FakeLayerStore(home.resolve("s"));
  }

  @AfterEach
  void stopCluster() throws IOException {
    cluster.close();
  }

  private FakeDocker docker(Engine engine) throws IOException {
    return new FakeDocker(home.resolve("bin"), engine);
  }

  private Path cache() {
    return home.resolve(".cache/skep/images");
  }

  private Invocation invocation() {
    return new Invocation(
        InputStream.nullInputStream(),
        new PrintStream(out, true, UTF_8),
        new PrintStream(err, true, UTF_8),
        false,
        Map.of(
            Invocation.SOCKET_VARIABLE,
            home.resolve("s").toString(),
            "HOME",
            home.toString(),
            "PATH",
            home.resolve("bin") + ":/usr/bin:/bin"),
        home,
        now::get,
        delay -> now.updateAndGet(time -> time.plus(delay.multipliedBy(20))),
        _ -> () -> {});
  }

  private int run(String... arguments) {
    out.reset();
    err.reset();
    cluster.uploads.clear();
    cluster.receivedBytes.set(0);
    return RootCommand.run(invocation(), arguments);
  }

  private int push() {
    return run("image", "push", "web:1");
  }

  private void assertPushes(String config) {
    assertThat(push()).as(err.toString(UTF_8)).isZero();
    assertThat(out.toString(UTF_8)).isEqualTo("skep.invalid/web:amd64-%s%n", Digests.hex(config));
    assertThat(cluster.configs).contains(config);
    assertThat(cache().resolve("ingest")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({
    "CLASSIC_20, save",
    "CLASSIC_28, save",
    "CLASSIC_ZFS, save",
    "CONTAINERD, oci",
    "CONTAINERD_WITHOUT_BUILDX, save",
    "CONTAINERD_INEXACT, oci save"
  })
  void changeUploadsOneLayerAndUnchangedImageIsNotExported(Engine engine, String exports)
      throws IOException {
    FakeDocker docker = docker(engine);
    assertPushes(docker.build("base", "app", "base"));
    assertThat(cluster.uploads).containsExactlyInAnyOrder(digest("base"), digest("app"));
    docker.takeExports();

    String changed = docker.build("base", "changed");
    assertPushes(changed);
    assertThat(cluster.uploads).containsExactly(digest("changed"));
    assertThat(docker.takeExports()).containsExactly(exports.split(" ", -1));
    assertThat(err.toString(UTF_8))
        .contains("Uploaded 1 of 2 layers", "(" + cluster.receivedBytes + " bytes)");

    assertPushes(changed);
    assertThat(cluster.uploads).isEmpty();
    assertThat(docker.takeExports()).isEmpty();
    assertThat(err.toString(UTF_8)).contains("already in the cluster");
  }

  @ParameterizedTest
  @EnumSource(names = {"CLASSIC_28", "CONTAINERD"})
  void imageFromAnotherMachineIsNotExportedUnderAnotherName(Engine engine) throws IOException {
    FakeDocker docker = docker(engine);
    cluster.configs.add(docker.build("base"));
    cluster.layers.add(digest("base"));

    assertThat(run("image", "push", "staging-web")).isZero();

    assertThat(out.toString(UTF_8)).startsWith("skep.invalid/staging-web:");
    assertThat(docker.takeExports()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"CLASSIC_20", "CONTAINERD"})
  void changedConfigurationUploadsNoLayer(Engine engine) throws IOException {
    cluster.layers.add(digest("base"));

    assertPushes(docker(engine).build("base"));

    assertThat(cluster.uploads).isEmpty();
  }

  @Test
  void imageThatDoesNotFitInTheCacheIsStreamed() throws IOException {
    FakeDocker docker = docker(Engine.CONTAINERD);
    String config = docker.build("base", "app");
    docker.editDescription("\"Size\": 1000", "\"Size\": " + (BlobCache.MAX_BYTES + 1));
    cluster.layers.add(digest("base"));

    assertPushes(config);

    assertThat(cluster.uploads).containsExactly(digest("app"));
    assertThat(docker.takeExports()).containsExactly("save");
    assertThat(cachedLayer("app")).doesNotExist();
  }

  private Path cachedLayer(String content) throws IOException {
    return cache()
        .resolve("blobs/sha256")
        .resolve(Digests.hex(Digests.of(FakeDocker.gzip(content.getBytes(UTF_8)))));
  }

  @Test
  void onbuildStepsAreNotRun() throws IOException {
    FakeDocker docker = docker(Engine.CONTAINERD);
    String config = docker.build("base");
    docker.editDescription("null", "[\"RUN make\"]");

    assertPushes(config);

    assertThat(docker.takeExports()).containsExactly("save");
  }

  @Test
  void incompleteImageGetsARemedyThatDownloadsItsLayers() throws IOException {
    FakeDocker docker = docker(Engine.CONTAINERD_WITHOUT_BUILDX);
    docker.build("base");
    docker.writeArchive(Map.of());
    assertThat(push()).isOne();
    assertThat(err.toString(UTF_8)).contains("'echo FROM web:1 | docker build -t NAME -'");

    docker.editDescription("linux", "");
    assertThat(push()).isOne();
    assertThat(err.toString(UTF_8)).contains("'echo FROM web:1 | docker build -t NAME -'");
  }

  @Test
  void fourLayersAreUploadedAtTheSameTime() throws IOException {
    AtomicInteger started = new AtomicInteger();
    CompletableFuture<Optional<String>> four =
        new CompletableFuture<Optional<String>>()
            .completeOnTimeout(Optional.of(ErrorResponse.REJECTED), 1, TimeUnit.MINUTES);
    cluster.faults =
        request -> {
          if (!request.contains("/layers/")) {
            return Optional.empty();
          } else if (started.incrementAndGet() == 4) {
            four.complete(Optional.empty());
          }
          return four.join();
        };

    assertPushes(docker(Engine.CLASSIC_28).build("a", "b", "c", "d", "e", "f"));
  }

  @Test
  void pushContinuesThroughAnOutageWithoutAnotherExport() throws IOException {
    FakeDocker docker = docker(Engine.CLASSIC_28);
    Queue<String> errors =
        new ConcurrentLinkedQueue<>(
            List.of("", ErrorResponse.NO_QUORUM, ErrorResponse.NODE_UNREACHABLE));
    cluster.faults =
        request -> Optional.ofNullable(request.endsWith(digest("app")) ? errors.poll() : null);

    assertPushes(docker.build("base", "app"));

    assertThat(cluster.uploads).containsExactlyInAnyOrder(digest("base"), digest("app"));
    assertThat(docker.takeExports()).hasSize(1);
    assertThat(err.toString(UTF_8)).containsOnlyOnce("retrying");
  }

  @Test
  void layerThatIsLostBeforeTheEndIsUploadedAgain() throws IOException {
    cluster.faults =
        request -> {
          if (request.startsWith("PUT /images?") && cluster.uploads.size() == 2) {
            cluster.layers.remove(digest("app"));
          }
          return Optional.empty();
        };

    assertPushes(docker(Engine.CLASSIC_28).build("base", "app"));

    assertThat(cluster.uploads).hasSize(3).endsWith(digest("app"));
  }

  @Test
  void longOutageEndsThePushAndTheNextOneSendsOnlyTheRest() throws IOException {
    String config = docker(Engine.CLASSIC_28).build("base", "app");
    CompletableFuture<Boolean> baseArrived =
        new CompletableFuture<Boolean>().completeOnTimeout(false, 1, TimeUnit.MINUTES);
    cluster.faults =
        request -> {
          if (request.endsWith(digest("base"))) {
            baseArrived.complete(true);
          }
          return Optional.of("").filter(_ -> request.endsWith(digest("app")) && baseArrived.join());
        };
    assertThat(push()).isEqualTo(4);
    assertThat(out.size()).isZero();
    assertThat(err.toString(UTF_8)).contains("run the command again");

    cluster.faults = _ -> Optional.empty();
    assertPushes(config);
    assertThat(cluster.uploads).containsExactly(digest("app"));
  }

  @Test
  void clusterThatIsUnavailableFromTheStartFailsAtOnce() throws IOException {
    docker(Engine.CLASSIC_28).build("base");
    cluster.faults = _ -> Optional.of(ErrorResponse.NO_QUORUM);

    assertThat(push()).isEqualTo(4);

    assertThat(now.get()).isEqualTo(Instant.EPOCH);
  }

  @Test
  void damagedLayerIsRemovedFromTheCache() throws IOException {
    String config = docker(Engine.CONTAINERD).build("base");
    assertPushes(config);
    cluster.layers.clear();
    cluster.configs.clear();
    Files.writeString(cachedLayer("base"), "damaged");

    assertThat(push()).isOne();
    assertThat(err.toString(UTF_8)).contains("removed from the local cache");
    assertPushes(config);
  }

  @Test
  void secondCommandUsesATemporaryCache() throws IOException {
    Path temporary;
    try (BlobCache first = BlobCache.open(invocation());
        BlobCache second = BlobCache.open(invocation())) {
      assertThat(first.directory()).isEqualTo(cache());
      temporary = second.directory();
      assertThat(temporary).isNotEqualTo(cache()).isDirectory();
    }
    assertThat(temporary).doesNotExist();
  }

  @Test
  void cacheKeepsTheMostRecentlyUsedBlobsWithinItsLimit() throws IOException {
    Path blobs = cache().resolve("blobs/sha256");
    try (BlobCache cache = BlobCache.open(invocation())) {
      for (int age = 0; age < 3; age++) {
        Path file = blobs.resolve(Digests.hex(digest("age " + age)));
        try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
          sparse.setLength(BlobCache.MAX_BYTES / 2);
        }
        Files.setLastModifiedTime(file, FileTime.from(10 - age, TimeUnit.DAYS));
      }
      assertThat(cache.find(digest("age 2"))).isPresent();
    }

    assertThat(blobs.toFile().list())
        .containsExactlyInAnyOrder(Digests.hex(digest("age 0")), Digests.hex(digest("age 2")));
  }

  @Test
  void onlyLayersThatShrinkAreCompressed() throws IOException {
    byte[] content = new byte[(1 << 20) + 1];
    LayerFile layer = new LayerFile("", Files.write(home.resolve("layer"), content), true);
    assertThat(layer.isCompressible()).isTrue();

    new Random(1).nextBytes(content);
    Files.write(layer.file(), content);
    assertThat(layer.isCompressible()).isFalse();
  }

  @Test
  void compressionPausesForContentThatDoesNotShrink() throws IOException {
    // Each byte has seven and a half random bits, so compression would save about 5%.
    byte[] dense = new byte[4 << 20];
    Random random = new Random(1);
    for (int i = 0; i < dense.length; i++) {
      dense[i] = (byte) random.nextInt(180);
    }
    assertThat(FakeDocker.gzip(dense).length).isGreaterThan(dense.length / 100 * 98);

    byte[] mixed = Arrays.copyOf(dense, 3 * dense.length + 1);
    byte[] compressed = FakeDocker.gzip(mixed);
    assertThat(compressed.length).isLessThan(dense.length + (1 << 20));
    assertThat(new GZIPInputStream(new ByteArrayInputStream(compressed)).readAllBytes())
        .isEqualTo(mixed);
  }

  @Test
  void listMarksAnImageThatNoNodeHasCompletely() throws IOException {
    try (ScriptedDaemon daemon = new ScriptedDaemon(home.resolve("scripted"))) {
      daemon.json(
          "GET /images",
          200,
          """
          [{"name": "web", "bytes": 2048, "uniqueBytes": 1024, "nodes": [],
            "pushedAt": "1969-12-31T23:55:00Z", "usedBy": []}]
          """);

      assertThat(run("image", "ls", "--socket=" + daemon.socket())).isZero();
      assertThat(out.toString(UTF_8)).contains(">=2KiB", "(incomplete)");
    }
  }

  @Test
  void imageIsRemovedByTheNameThatTheListShows() throws IOException {
    String name = "skep.invalid/web:amd64-" + "ab".repeat(32);
    String shown = "skep.invalid/web:amd64-abababababab";
    try (ScriptedDaemon daemon = new ScriptedDaemon(home.resolve("scripted"))) {
      String socket = "--socket=" + daemon.socket();
      daemon
          .json("DELETE /images", 200, "{}")
          .json(
              "GET /images",
              200,
              """
              [{"name": "%s", "bytes": 2048, "uniqueBytes": 1024, "nodes": ["a", "b"],
                "pushedAt": "1969-12-31T23:55:00Z", "usedBy": ["shop_web"]}]
              """
                  .formatted(name));

      assertThat(run("image", "ls", socket)).isZero();
      assertThat(out.toString(UTF_8).lines().map(line -> line.replaceAll(" {2,}", "|")))
          .containsExactly(
              "IMAGE|SIZE|UNIQUE SIZE|PUSHED|NODES|USED BY",
              shown + "|2KiB|1KiB|5 minutes ago|a, b|shop_web");
      assertThat(run("get", "images", "-q", socket)).isZero();
      assertThat(out.toString(UTF_8).lines()).containsExactly(name);

      assertThat(run("image", "rm", socket, "web", shown)).isOne();
      assertThat(err.toString(UTF_8)).contains("no such pushed image: web");
      assertThat(daemon.requests())
          .filteredOn(request -> request.startsWith("DELETE"))
          .containsExactly("DELETE /images?name=skep.invalid%2Fweb%3Aamd64-" + "ab".repeat(32));
    }
  }
}
