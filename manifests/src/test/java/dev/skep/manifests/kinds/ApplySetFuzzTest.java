package dev.skep.manifests.kinds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.support.FeatureCheck;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Checks that reading a randomly mutated apply set reports problems instead of throwing. */
class ApplySetFuzzTest {
  private static final long SEED = 7;
  private static final int ITERATIONS = 4_000;

  private static final String SEED_DOCUMENTS =
      """
      apiVersion: skep.dev/v1
      kind: Cluster
      metadata: {name: default, labels: {a: b}}
      spec: {heartbeatPeriod: 1s, missedHeartbeats: 3, addressPools: [10.0.0.0/8], subnetSize: 24}
      ---
      apiVersion: skep.dev/v1
      kind: Node
      metadata: {name: n, labels: {a: 1}}
      spec: {availability: drain, role: worker}
      ---
      apiVersion: skep.dev/v1
      kind: Network
      metadata: {name: net}
      spec: {subnets: [10.0.0.0/24], options: {com.docker.network.driver.mtu: 1400}, internal: true}
      ---
      apiVersion: skep.dev/v1
      kind: Secret
      metadata: {name: s}
      spec: {base64: AAEC}
      ---
      apiVersion: skep.dev/v1
      kind: Stack
      metadata: {name: app}
      spec: {services: {a: {image: x}}}
      ---
      services: {b: {image: y}}
      """;

  private static final List<String> FRAGMENTS =
      List.of(
          "",
          "null",
          "[]",
          "{}",
          "5",
          "1.5",
          "true",
          "~",
          "&a",
          "*a",
          "---\n",
          "\n",
          "'",
          ": ",
          "!reset null",
          "<<: {a: b}",
          "\u0000",
          "kind: Stack",
          "name: ''",
          "9223372036854775808",
          "file: [1, {}]",
          "-1",
          "PT",
          "10.0.0.0/",
          "\uD83D");

  @Test
  void neverThrowsOnMutatedManifests() {
    Random random = new Random(SEED);
    int rejected = 0;
    for (int i = 0; i < ITERATIONS; i++) {
      String text = mutate(random);
      ManifestFile file = new ManifestFile("f.yml", text, "/w/f.yml", random.nextBoolean());
      ReadResult result = assertDoesNotThrow(() -> read(file), text);
      rejected += result instanceof ReadResult.Rejected ? 1 : 0;
    }
    assertThat(rejected).isBetween(ITERATIONS / 4, ITERATIONS - 1);
  }

  private static ReadResult read(ManifestFile file) {
    return ApplySetReader.read(
        List.of(file), Inputs.none(), Inputs.none(), new ReadOptions("", "", FeatureCheck.SKIPPED));
  }

  private static String mutate(Random random) {
    StringBuilder text = new StringBuilder(SEED_DOCUMENTS);
    int changes = 1 + random.nextInt(3);
    for (int i = 0; i < changes; i++) {
      int from = random.nextInt(text.length());
      int to = Math.min(text.length(), from + random.nextInt(12));
      text.replace(from, to, FRAGMENTS.get(random.nextInt(FRAGMENTS.size())));
    }
    return text.toString();
  }
}
