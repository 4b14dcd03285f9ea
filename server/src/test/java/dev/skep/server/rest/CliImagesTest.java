package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.server.ops.images.DigestResolver;
import dev.skep.server.ops.images.FakeImageResolver;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how image tags given on the command line are resolved to digests in service specs. */
class CliImagesTest {
  private static final String APP = "registry.example/app:1";
  private static final String OLD_DIGEST = "sha256:" + "1".repeat(64);
  private static final String NEW_DIGEST = "sha256:" + "2".repeat(64);
  private static final String UNRESOLVED_WARNING =
      "warning: could not resolve registry.example/app:1 to a digest (registry.example: no route to"
          + " host)";

  @TempDir private Path directory;
  private final FakeImageResolver host = new FakeImageResolver();
  private final DigestResolver resolver = new DigestResolver(host, host, () -> Instant.EPOCH);
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory, resolver);
    cli.write("stack.yml", "services: {web: {image: '" + APP + "'}}\n");
    host.push(APP, OLD_DIGEST, "linux/amd64", "linux/arm64");
  }

  @AfterEach
  void stop() {
    cli.close();
    resolver.close();
  }

  private ServiceSpec spec(String service) {
    var state = cli.manager().store().state();
    return state.spec(state.serviceByName(service).orElseThrow().id()).orElseThrow();
  }

  private Id revision(String service) {
    return cli.manager().store().state().serviceByName(service).orElseThrow().revision();
  }

  private String image(String service) {
    return spec(service).task().container().image();
  }

  private CliResult apply(String... extraArguments) {
    String[] arguments = new String[5 + extraArguments.length];
    System.arraycopy(new String[] {"apply", "-f", "stack.yml", "-s", "s"}, 0, arguments, 0, 5);
    System.arraycopy(extraArguments, 0, arguments, 5, extraArguments.length);
    CliResult result = cli.skep(arguments);
    assertThat(result.code()).as(result.err()).isZero();
    return result;
  }

  @Test
  void movedTagTriggersRolloutAndAppearsInDiff() {
    assertThat(apply().err()).isEmpty();
    assertThat(image("s_web")).isEqualTo(APP + "@" + OLD_DIGEST);
    assertThat(spec("s_web").task().placement().platforms())
        .containsExactly("linux/amd64", "linux/arm64");
    Id before = revision("s_web");
    apply();
    assertThat(revision("s_web")).as("revision while the digest is unchanged").isEqualTo(before);

    host.push(APP, NEW_DIGEST, "linux/amd64", "linux/arm64");

    assertThat(cli.skep("diff", "-f", "stack.yml", "-s", "s").out())
        .contains("~ service s_web (tasks will be replaced)")
        .contains(
            "image: %s (digest 111111111111) → %s (new digest 222222222222)".formatted(APP, APP));
    apply("--resolve-image", "changed");
    assertThat(image("s_web")).isEqualTo(APP + "@" + OLD_DIGEST);
    apply();
    assertThat(image("s_web")).isEqualTo(APP + "@" + NEW_DIGEST);
    cli.runOk("service", "rollback", "-d", "s_web");
    assertThat(image("s_web"))
        .as("rollback restores the old digest")
        .isEqualTo(APP + "@" + OLD_DIGEST);
  }

  @Test
  void unchangedFileKeepsDigestWhileRegistryIsUnreachable() throws IOException {
    apply();
    Id before = revision("s_web");
    host.setUnreachable(true);

    assertThat(apply().err()).startsWith(UNRESOLVED_WARNING);
    assertThat(apply("--resolve-image=never").err()).isEmpty();
    assertThat(revision("s_web")).isEqualTo(before);

    cli.write("stack.yml", "services: {web: {image: 'registry.example/app:2'}}\n");
    assertThat(apply().err()).contains("registry.example/app:2");
    assertThat(image("s_web")).isEqualTo("registry.example/app:2");
  }

  @Test
  void resolvesImagesInManifestDirectory() throws IOException {
    Files.createDirectories(directory.resolve("all/s"));
    cli.write("all/s/stack.yml", "services: {web: {image: '" + APP + "'}}\n");

    cli.runOk("apply", "-R", "-f", "all");

    assertThat(image("s_web")).isEqualTo(APP + "@" + OLD_DIGEST);
  }

  @Test
  void serviceUpdateResolvesImageOnlyWithImageFlag() {
    cli.runOk("service", "create", "-d", "--name", "web", APP);
    assertThat(image("web")).isEqualTo(APP + "@" + OLD_DIGEST);
    host.push(APP, NEW_DIGEST);

    cli.runOk("service", "update", "-d", "--env-add", "A=1", "web");
    assertThat(image("web")).isEqualTo(APP + "@" + OLD_DIGEST);
    cli.runOk("service", "update", "-d", "--image", APP, "web");
    assertThat(image("web")).isEqualTo(APP + "@" + NEW_DIGEST);
    cli.runOk("service", "update", "-d", "--no-resolve-image", "--image", APP, "web");
    assertThat(image("web")).isEqualTo(APP);
    host.setUnreachable(true);
    assertThat(cli.skep("service", "update", "-d", "--image", APP, "web").err())
        .startsWith(UNRESOLVED_WARNING);
  }

  @Test
  void pushedImageIsNotLookedUpInARegistry() {
    String pushed = "skep.invalid/app:amd64-" + "a".repeat(64);
    host.setUnreachable(true);

    assertThat(cli.skep("service", "create", "-d", "--name", "web", pushed).err()).isEmpty();
    assertThat(cli.skep("service", "update", "-d", "--image", pushed, "web").err()).isEmpty();
    assertThat(spec("web").task().placement().platforms()).containsExactly("linux/amd64");
  }

  @Test
  void showsTagInListingsAndDigestInInspect() {
    apply();
    Polling.until(() -> !cli.runOk("service", "ps", "-q", "s_web").isBlank());

    assertThat(cli.runOk("service", "ls")).contains(APP + " ").doesNotContain("sha256");
    assertThat(cli.runOk("service", "ps", "s_web")).contains(APP + " ").doesNotContain("sha256");
    assertThat(cli.runOk("service", "inspect", "s_web")).contains(APP + "@" + OLD_DIGEST);
    assertThat(cli.runOk("service", "inspect", "--pretty", "s_web"))
        .contains(APP + "@" + OLD_DIGEST);
  }
}
