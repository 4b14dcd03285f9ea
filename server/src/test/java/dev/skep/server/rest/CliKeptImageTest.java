package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.images.TagGroup;
import dev.skep.admission.images.TagObservation;
import dev.skep.admission.stack.ImageUpdateAdmission;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.server.leader.tag.TagChecker;
import dev.skep.server.ops.images.DigestResolver;
import dev.skep.server.ops.images.FakeImageResolver;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves the tag of a service that has data, with an in-memory manager and a fake registry. */
class CliKeptImageTest {
  private static final String DB = "registry.example/db:latest";
  private static final String WEB = "registry.example/web:latest";
  private static final String VOLUME = "volumes: ['data:/data']";
  private static final String BIND = "volumes: ['/srv/db:/data']";
  private static final String STACK =
      """
      x-fast: &fast {update_config: {monitor: 10ms}, rollback_config: {monitor: 10ms}}
      services:
        web: {image: 'registry.example/web:latest', deploy: *fast}
        db: {image: 'registry.example/db:latest', deploy: *fast, %s}
      volumes: {data: {}}
      """;

  @TempDir private Path directory;
  private final FakeImageResolver registry = new FakeImageResolver();
  private final DigestResolver resolver =
      new DigestResolver(registry, registry, InstantSource.system());
  private CliFixture cli;

  @BeforeEach
  void start() {
    cli = new CliFixture(directory, resolver);
    push(1);
  }

  @AfterEach
  void stop() {
    cli.close();
    resolver.close();
  }

  private static String digest(int version) {
    return "sha256:" + String.valueOf(version).repeat(64);
  }

  private void push(int version) {
    registry.push(DB, digest(version));
    registry.push(WEB, digest(version));
  }

  private String apply(String file, String... options) throws IOException {
    cli.write("compose.yml", file);
    String command = "apply -f compose.yml -s s " + String.join(" ", options);
    CliResult result = cli.skep(command.strip().split(" "));
    assertThat(result.code()).as("%s", result).isZero();
    cli.revision();
    return result.err();
  }

  private ClusterState state() {
    return cli.manager().store().state();
  }

  private ServiceSpec spec(String name) {
    return state().spec(state().serviceByName(name).orElseThrow().id()).orElseThrow();
  }

  private String digestOf(String name) {
    return spec(name).image().digest();
  }

  private void reportImageVolume() {
    Task task =
        state()
            .tasksOfService(state().serviceByName("s_db").orElseThrow().id())
            .findFirst()
            .orElseThrow();
    Task.ContainerStatus container =
        new Task.ContainerStatus(
            Objects.requireNonNull(task.status().container()).id(),
            1,
            0,
            null,
            List.of("/data"),
            0);
    cli.manager()
        .commit(
            new Mutation.ReportTask(
                task.id(),
                Objects.requireNonNull(task.node()),
                task.status().withContainer(container)));
  }

  private void checkTag() throws InterruptedException {
    var cluster = cli.manager().cluster();
    TagObservation seen =
        new TagChecker(registry).check(cluster, TagGroup.following(state(), DB).getFirst());
    cluster
        .submit(
            ImageUpdateAdmission.ACTOR,
            (state, request) -> ImageUpdateAdmission.observe(state, request, seen))
        .toCompletableFuture()
        .join();
  }

  @ParameterizedTest
  @ValueSource(strings = {VOLUME, BIND, "volumes: [/data]"})
  void serviceWithDataKeepsItsDigestUntilItIsNamed(String mount) throws IOException {
    apply(STACK.formatted(mount));
    push(2);
    assertThat(cli.skep("diff", "-f", "compose.yml", "-s", "s").err())
        .contains("skep image update s_db");

    assertThat(apply(STACK.formatted(mount + ", user: app")))
        .contains("s_db keeps its image", "newer digest 222222222222", "skep image update s_db");
    assertThat(digestOf("s_db")).isEqualTo(digest(1));
    assertThat(spec("s_db").task().container().user()).isEqualTo("app");
    assertThat(digestOf("s_web")).isEqualTo(digest(2));

    cli.runOk("image", "update", "-d", "s_db");
    assertThat(apply(STACK.formatted(mount + ", user: app"))).doesNotContain("keeps its image");
    assertThat(digestOf("s_db")).isEqualTo(digest(2));
  }

  @Test
  void volumeOfTheImageCounts() throws IOException {
    apply(STACK.formatted(""));
    reportImageVolume();
    push(2);
    apply(STACK.formatted(""));
    assertThat(digestOf("s_db")).isEqualTo(digest(1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"volumes: ['data:/data:ro']", VOLUME + ", x-skep: {data: {/data: disposable}}"})
  void serviceWithoutKeptDataTakesTheNewDigest(String keys) throws IOException {
    apply(STACK.formatted(keys));
    push(2);
    apply(STACK.formatted(keys));
    assertThat(digestOf("s_db")).isEqualTo(digest(2));
  }

  @Test
  void renamedServiceKeepsTheDigestOfItsVolume() throws IOException {
    apply(STACK.formatted(VOLUME));
    push(2);
    apply(STACK.formatted(VOLUME).replace("db: {", "postgres: {"));
    assertThat(digestOf("s_postgres")).isEqualTo(digest(1));
  }

  @Test
  void changedImageLineIsARequest() throws IOException {
    apply(STACK.formatted(VOLUME));
    registry.push("registry.example/db:17", digest(7));
    apply(STACK.formatted(VOLUME).replace(DB, "registry.example/db:17"));
    assertThat(digestOf("s_db")).isEqualTo(digest(7));

    apply(STACK.formatted(VOLUME).replace(DB, "registry.example/db:17@" + digest(8)));
    assertThat(digestOf("s_db")).isEqualTo(digest(8));
  }

  @Test
  void migrationWithTheSameTagDoesNotRunAhead() throws IOException {
    apply(STACK.formatted(VOLUME));
    push(2);
    apply(STACK.formatted(VOLUME + ", pre_start: [{command: [migrate]}]").replace(WEB, DB));
    assertThat(List.of("s_db", "s_db-pre-start-1", "s_web"))
        .extracting(this::digestOf)
        .containsOnly(digest(1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"stack rm s", "service rm s_db"})
  void redeployedServiceGetsItsLastDigest(String removal) throws IOException {
    apply(STACK.formatted(VOLUME));
    cli.runOk(removal.split(" "));
    cli.revision();
    push(2);
    assertThat(apply(STACK.formatted(VOLUME))).contains("skep image update s_db");
    assertThat(digestOf("s_db")).isEqualTo(digest(1));
  }

  @Test
  void serviceWithoutADigestIsNotReplaced() throws IOException {
    apply(STACK.formatted(VOLUME), "--resolve-image=never");
    assertThat(apply(STACK.formatted(VOLUME))).contains("whose deployed digest is unknown");
    assertThat(digestOf("s_db")).isEmpty();

    cli.runOk("image", "update", "-d", "s_db");
    assertThat(digestOf("s_db")).isEqualTo(digest(1));
  }

  @Test
  void followedTagOnlyNotifiesOverABindMount() throws Exception {
    apply(STACK.formatted(BIND + ", pull_policy: daily"));
    push(2);
    checkTag();
    assertThat(digestOf("s_db")).isEqualTo(digest(1));
    assertThat(cli.runOk("events")).contains("ImageUpdateAvailable");
  }

  @Test
  void followedTagWaitsForConsentOverAVolumeOfTheImage() throws Exception {
    apply(STACK.formatted("pull_policy: daily"), "--wait");
    reportImageVolume();
    push(2);
    checkTag();
    apply(STACK.formatted("pull_policy: daily"));
    assertThat(digestOf("s_db")).isEqualTo(digest(1));
    assertThat(cli.runOk("image", "outdated")).contains("s_db has kept data");

    apply(STACK.formatted("pull_policy: daily, x-skep: {image_update: {mode: update}}"));
    assertThat(digestOf("s_db")).isEqualTo(digest(2));
  }

  @Test
  void failedUpdateOverAVolumeOfTheImageIsNotRolledBackByDefault() throws IOException {
    apply(STACK.formatted("pull_policy: daily"), "--wait");
    reportImageVolume();
    cli.manager().breakImage(DB + "@" + digest(2));
    push(2);
    cli.skep("image", "update", "s_db");
    assertThat(cli.runOk("describe", "service", "s_db")).contains("may have changed");
    assertThat(digestOf("s_db")).isEqualTo(digest(2));
  }

  @Test
  void explicitModeUpdatesOverABindMount() throws Exception {
    apply(
        STACK.formatted(BIND + ", pull_policy: daily, x-skep: {image_update: {mode: update}}"),
        "--wait");
    push(2);
    checkTag();
    assertThat(digestOf("s_db")).isEqualTo(digest(2));
  }
}
