package dev.skep.server.ops.images;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.images.ResolveImageMode;
import dev.skep.admission.images.ResolvedImage;
import dev.skep.agent.runtime.ImageResolver;
import dev.skep.agent.runtime.ImageResolver.Origin;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.api.Bytes;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DigestResolverTest {
  private static final String APP = "registry.example/app:1";

  private final FakeImageResolver host = new FakeImageResolver();
  private volatile Instant now = Instant.EPOCH;
  private final DigestResolver resolver = new DigestResolver(host, host, () -> now);

  @AfterEach
  void stop() {
    resolver.close();
  }

  private static Map<String, ResolvedImage> find(ImageLookup resolver, String... images) {
    return resolver
        .find("anna", Set.of(images), ResolveImageMode.ALWAYS, _ -> List.of())
        .toCompletableFuture()
        .join()
        .resolved();
  }

  @Test
  void resolvesKnownImageAndReportsUnknownImage() {
    host.push(APP, "sha256:1", "linux/amd64", "linux/arm64");

    assertThat(find(resolver, APP, "registry.example/other:1"))
        .containsEntry(
            APP, ResolvedImage.inRegistry("sha256:1", List.of("linux/amd64", "linux/arm64")))
        .containsEntry(
            "registry.example/other:1",
            ResolvedImage.unknown("registry.example: manifest unknown"));
  }

  @Test
  void skipsUnreachableRegistryUntilTtlExpires() {
    host.setUnreachable(true);
    ResolvedImage unreachable = ResolvedImage.unknown("registry.example: no route to host");

    assertThat(find(resolver, APP)).containsEntry(APP, unreachable);
    assertThat(find(resolver, APP)).containsEntry(APP, unreachable);
    assertThat(host.requestCount()).isEqualTo(1);

    host.setUnreachable(false);
    host.push(APP, "sha256:1");
    now = now.plus(UnreachableRegistryCache.TTL);
    assertThat(find(resolver, APP))
        .containsEntry(APP, ResolvedImage.inRegistry("sha256:1", List.of()));
  }

  @Test
  void doesNotQueryDockerHubForLocallyBuiltImage() {
    host.load("team/app:1", "sha256:mine", Origin.BUILT);
    host.push("team/app:1", "sha256:unrelated");

    assertThat(find(resolver, "team/app:1"))
        .containsEntry("team/app:1", ResolvedImage.builtLocally("sha256:mine", "linux/amd64"));
    assertThat(host.requestCount()).isZero();
  }

  @Test
  void usesPlatformOfLocallyBuiltImageWhenRegistryIsUnreachable() {
    host.setUnreachable(true);
    host.load(APP, "sha256:mine", Origin.BUILT);
    host.load("registry.example/pulled:1", "sha256:1", Origin.REGISTRY);

    Map<String, ResolvedImage> found = find(resolver, APP, "registry.example/pulled:1");

    assertThat(found.get(APP)).extracting("platforms").isEqualTo(List.of("linux/amd64"));
    assertThat(found.get("registry.example/pulled:1"))
        .as("other nodes may have the image for other platforms")
        .extracting("platforms")
        .isEqualTo(List.of());
  }

  @Test
  void containerdStoreKeepsLocalBuildWhenDockerHubHasTheSameName() {
    host.load("web:1", "sha256:mine", Origin.UNKNOWN);
    host.push("web:1", "sha256:unrelated");

    assertThat(find(resolver, "web:1"))
        .containsEntry("web:1", ResolvedImage.builtLocally("sha256:mine", "linux/amd64"));
  }

  @Test
  void containerdStoreFollowsTagThatMovedAfterThePull() {
    host.push("web:1", "sha256:old");
    host.load("web:1", "sha256:old", Origin.UNKNOWN);
    host.push("web:1", "sha256:new");

    assertThat(find(resolver, "web:1").get("web:1")).extracting("digest").isEqualTo("sha256:new");
  }

  @Test
  void containerdStoreWarnsOnlyIfDockerHubIsUnreachable() {
    host.load("web:1", "sha256:mine", Origin.UNKNOWN);
    assertThat(find(resolver, "web:1").get("web:1"))
        .extracting("localId", "exclusive", "problem")
        .containsExactly("sha256:mine", false, "");

    host.setUnreachable(true);
    assertThat(find(resolver, "web:1").get("web:1"))
        .extracting("localId", "exclusive", "problem")
        .containsExactly("sha256:mine", false, "Docker Hub: no route to host");
  }

  @Test
  void lookupTimesOut() {
    CountDownLatch never = new CountDownLatch(1);
    ImageResolver hanging =
        new ImageResolver() {
          @Override
          public RemoteImage resolveRemote(String image, Optional<Bytes> login) {
            try {
              never.await();
            } catch (InterruptedException e) {
              // The resolver was closed.
            }
            return new RemoteImage("", List.of());
          }

          @Override
          public void verifyLogin(RegistryName registry, RegistryAuth credentials) {}

          @Override
          public Optional<LocalImage> findLocal(String image) {
            return Optional.empty();
          }

          @Override
          public void close() {}
        };
    try (DigestResolver withTimeout =
        new DigestResolver(hanging, host, () -> now, Duration.ofMillis(50))) {
      assertThat(find(withTimeout, "app:1"))
          .containsEntry("app:1", ResolvedImage.unknown("Docker Hub: request timed out"));
    }
  }

  @Test
  void hangingQueriesOfOneClientDoNotDelayAnother() throws InterruptedException {
    host.push(APP, "sha256:1", "linux/amd64");
    CountDownLatch started = new CountDownLatch(16);
    CompletableFuture<List<RegistryCredentials>> logins = new CompletableFuture<>();
    Set<String> images =
        IntStream.range(0, 100).mapToObj(i -> APP + "." + i).collect(Collectors.toSet());
    try (DigestResolver patient =
        new DigestResolver(host, host, () -> now, Duration.ofSeconds(50))) {
      patient.find(
          "ben",
          images,
          ResolveImageMode.ALWAYS,
          _ -> {
            started.countDown();
            return logins.join();
          });
      started.await();

      assertThat(find(patient, APP)).isEqualTo(find(resolver, APP));
    } finally {
      logins.complete(List.of());
    }
  }
}
