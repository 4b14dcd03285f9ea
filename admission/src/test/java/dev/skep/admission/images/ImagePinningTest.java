package dev.skep.admission.images;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.PushedImage;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests image pinning. In the test tables, {@code @1} is a digest, and {@code -} means that there
 * is no existing service, no registry response or no platform.
 */
class ImagePinningTest {
  @ParameterizedTest(name = "{0}: desired {1}, current {2}, registry {3} → {4}")
  @CsvSource({
    // The registry responds.
    "ALWAYS,  app:1,   -,       @2, app:1@2",
    "ALWAYS,  app:1,   app:1@1, @2, app:1@2",
    "ALWAYS,  app:1,   app:1,   @2, app:1@2",
    "ALWAYS,  app:2,   app:1@1, @2, app:2@2",
    "CHANGED, app:1,   app:1@1, @2, app:1@1",
    "CHANGED, app:1,   app:1,   @2, app:1",
    "CHANGED, app:2,   app:1@1, @2, app:2@2",
    "CHANGED, app:1,   -,       @2, app:1@2",
    // The image was built locally on the host that resolved it.
    "ALWAYS,  app:1,   app:1@1, '', app:1",
    "CHANGED, app:1,   app:1@1, '', app:1@1",
    // The registry does not respond or is not queried.
    "ALWAYS,  app:1,   -,       -,  app:1",
    "ALWAYS,  app:1,   app:1@1, -,  app:1@1",
    "ALWAYS,  app:2,   app:1@1, -,  app:2",
    "NEVER,   app:1,   app:1@1, -,  app:1@1",
    "NEVER,   app:2,   app:1@1, -,  app:2",
    "AS_WRITTEN, app:1, app:1@1, -, app:1",
    // An explicit digest is never changed.
    "ALWAYS,  app:1@3, -,       @2, app:1@3",
    "ALWAYS,  app:1@3, app:1@1, @2, app:1@3",
    "ALWAYS,  app@3,   app:1@1, -,  app@3",
  })
  void pinsImageAccordingToResolveMode(
      ResolveImageMode mode, String desired, String current, String registry, String expected) {
    ImagePinning pinning =
        new ImagePinning(
            mode,
            registry.equals("-") ? Map.of() : Map.of(desired, resolved(registry, "linux/amd64")));

    ServiceSpec pinned = pinning.applyTo(spec(desired, "-"), current(current, "-"));

    assertThat(pinned.task().container().image()).isEqualTo(expected);
  }

  @ParameterizedTest(name = "file {0}, current {1} on {2}, resolved {3} on {4} → {5}")
  @CsvSource({
    "-,           -,       -,           @1, linux/amd64,             linux/amd64",
    "-,           -,       -,           @1, linux/amd64 linux/arm64, linux/amd64 linux/arm64",
    "linux/arm64, -,       -,           @1, linux/amd64 linux/arm64, linux/arm64",
    "-,           app:1@1, linux/amd64, @2, linux/arm64,             linux/arm64",
    // The registry does not respond, so the digest and its platforms are kept.
    "-,           app:1@1, linux/amd64, -,  -,                       linux/amd64",
    "linux/arm64, app:1@1, linux/amd64, -,  -,                       linux/arm64",
    // A locally built image has a platform but no digest.
    "-,           -,       -,           '', linux/amd64,             linux/amd64",
    "-,           app:1,   linux/arm64, '', linux/amd64,             linux/amd64",
    // Learning the platforms of an unchanged image must not cause tasks to be replaced.
    "-,           app:1,   -,           '', linux/amd64,             -",
    "-,           app:1@1, -,           @1, linux/amd64,             -",
  })
  void derivesPlatformsFromFileOrResolvedImage(
      String filePlatforms,
      String current,
      String currentPlatforms,
      String digest,
      String resolved,
      String expected) {
    Map<String, ResolvedImage> responses =
        digest.equals("-") ? Map.of() : Map.of("app:1", resolved(digest, resolved.split(" ")));

    ServiceSpec pinned =
        new ImagePinning(ResolveImageMode.ALWAYS, responses)
            .applyTo(spec("app:1", filePlatforms), current(current, currentPlatforms));

    assertThat(pinned.task().placement().platforms()).isEqualTo(platforms(expected));
  }

  @ParameterizedTest(name = "{0}: desired {1}, current {2} → {3}")
  @CsvSource({
    "ALWAYS,  app:1,   app:1@1, app:1",
    "ALWAYS,  app:1@3, app:1@1, app:1@3",
    "ALWAYS,  app:1@1, app:1@1, -",
    "CHANGED, app:1,   app:1@1, -",
    "CHANGED, app:2,   app:1@1, app:2",
    "NEVER,   app:2,   app:1@1, -",
    "ALWAYS,  0123456789ab, app:1, -",
  })
  void resolvesOnlyImagesThatMayHaveChanged(
      ResolveImageMode mode, String desired, String current, String expectedQuery) {
    ClusterState state = state(spec(current, "-"));
    DesiredStack stack =
        new DesiredStack("s", "", List.of(spec(desired, "-")), List.of(), List.of(), List.of());

    assertThat(ImagePinning.imagesToResolve(state, List.of(stack), mode))
        .isEqualTo(expectedQuery.equals("-") ? Set.of() : Set.of(expectedQuery));
  }

  @Test
  void newPreStartStepUsesTheLastBuildOfItsService() {
    ServiceSpec live = spec(PushedImage.PREFIX + "web:amd64-" + "a".repeat(64), "-");
    ServiceSpec step = spec(PushedImage.NOT_BUILT, "-").withName(live.name() + "-pre-start-1");
    DesiredStack stack = new DesiredStack("s", "", List.of(step), List.of(), List.of(), List.of());

    DesiredObjects built =
        new BuiltImages(Set.of(live.name(), step.name()), Map.of())
            .applyTo(state(live), DesiredObjects.of(stack));

    assertThat(built.stacks().getFirst().services().getFirst().task().container().image())
        .isEqualTo(live.task().container().image());
  }

  @Test
  void doesNotPinTagWhenPullPolicyIsNever() {
    ServiceSpec desired = spec("app:1", "-");
    ServiceSpec local =
        desired.withTask(
            desired
                .task()
                .withContainer(
                    desired.task().container().toBuilder()
                        .engine(withPullPolicy(PullPolicy.NEVER))
                        .build()));
    DesiredStack stack = new DesiredStack("s", "", List.of(local), List.of(), List.of(), List.of());

    assertThat(
            ImagePinning.imagesToResolve(
                ClusterState.EMPTY, List.of(stack), ResolveImageMode.ALWAYS))
        .isEmpty();
    assertThat(
            new ImagePinning(ResolveImageMode.ALWAYS, Map.of("app:1", resolved("@2")))
                .applyTo(local, Optional.empty()))
        .isEqualTo(local);
  }

  @Test
  void rebuildingALocalImageReplacesTheTasks() {
    ServiceSpec first = redeploy(Optional.empty(), ResolvedImage.builtLocally("a", "linux/amd64"));

    assertThat(redeploy(Optional.of(first), ResolvedImage.builtLocally("a", "linux/amd64")))
        .isEqualTo(first);
    assertThat(redeploy(Optional.of(first), ResolvedImage.builtLocally("b", "linux/amd64")))
        .matches(rebuilt -> !rebuilt.hasSameTaskConfig(first));
  }

  @Test
  void publicImageReplacesLocalBuildOnlyOnAManagerThatHasPulledOrPushedIt() {
    ServiceSpec built = redeploy(Optional.empty(), ResolvedImage.builtLocally("a", "linux/amd64"));
    ResolvedImage published = resolved("@2", "linux/amd64", "linux/arm64");

    assertThat(redeploy(Optional.of(built), published)).isEqualTo(built);
    assertThat(redeploy(Optional.of(built), published.withLocalId("a")).task().container())
        .extracting("image", "localBuild")
        .containsExactly("app:1@2", null);
  }

  private static ServiceSpec redeploy(Optional<ServiceSpec> current, ResolvedImage found) {
    return new ImagePinning(ResolveImageMode.ALWAYS, Map.of("app:1", found))
        .applyTo(spec("app:1", "-"), current);
  }

  @Test
  void groupsUnresolvedTagsIntoOneWarningPerReason() {
    Map<String, ResolvedImage> resolved = new TreeMap<>();
    for (int i = 1; i <= 7; i++) {
      resolved.put("a:" + i, ResolvedImage.unknown("r: no answer"));
    }
    resolved.put("b:1", ResolvedImage.unknown("r: no such image"));
    resolved.put("b:2@1", ResolvedImage.unknown("r: no such image"));
    resolved.put("c:1", ResolvedImage.builtLocally("1", "linux/amd64"));
    resolved.put("d:1", resolved("@1"));

    assertThat(new ImagePinning(ResolveImageMode.ALWAYS, resolved).warnings())
        .extracting(Problem::message)
        .satisfiesExactly(
            first ->
                assertThat(first).contains("a:1, a:2, a:3, a:4, a:5 and 2 more", "r: no answer"),
            second -> assertThat(second).contains(" b:1 ", "r: no such image"));
  }

  private static EngineOptions withPullPolicy(PullPolicy policy) {
    return EngineOptions.none().withPull(policy);
  }

  private static ResolvedImage resolved(String digest, String... platforms) {
    return digest.isEmpty()
        ? ResolvedImage.builtLocally("built", platforms[0])
        : ResolvedImage.inRegistry(digest.replace("@", ""), List.of(platforms));
  }

  private static Optional<ServiceSpec> current(String image, String platforms) {
    return image.equals("-") ? Optional.empty() : Optional.of(spec(image, platforms));
  }

  private static List<String> platforms(String text) {
    return text.equals("-") ? List.of() : Arrays.asList(text.split(" "));
  }

  private static ServiceSpec spec(String image, String platforms) {
    ServiceSpec spec = Samples.spec("web", 1);
    return spec.withTask(
        spec.task()
            .withContainer(spec.task().container().toBuilder().image(image).build())
            .withPlacement(new Placement(List.of(), List.of(), 0, platforms(platforms))));
  }

  private static ClusterState state(ServiceSpec spec) {
    return ClusterState.EMPTY
        .apply(new LogEntry(Transaction.of(Samples.id("t"), Samples.create(spec)), Instant.EPOCH))
        .state();
  }

  @ParameterizedTest
  @CsvSource({
    "cleanup, amd64, a, true",
    "cleanup, amd64, b, false",
    "web,     amd64, b, false",
    "web,     arm64, a, false",
  })
  void buildReplacesTheImageOnlyIfItsContentDiffers(
      String path, String architecture, String digit, boolean kept) {
    String before = new PushedImage("web", "amd64", "a".repeat(64)).toString();
    String build = new PushedImage(path, architecture, digit.repeat(64)).toString();
    ServiceSpec desired = spec(PushedImage.NOT_BUILT, "-");
    DesiredStack stack =
        new DesiredStack("s", "", List.of(desired), List.of(), List.of(), List.of());

    DesiredObjects built =
        new BuiltImages(Set.of(desired.name()), Map.of(desired.name(), build))
            .applyTo(state(spec(before, "-")), DesiredObjects.of(stack));

    assertThat(built.stacks().getFirst().services().getFirst().task().container().image())
        .isEqualTo(kept ? before : build);
  }
}
