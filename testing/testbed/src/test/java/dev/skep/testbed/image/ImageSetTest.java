package dev.skep.testbed.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ImageSetTest {
  private static final Image WEB = Image.of("skep/web:1", "skep-web").env("VERSION", "1").port(80);

  private final ImageSet set = set();

  private static ImageSet set() {
    byte[] busybox = "a program".getBytes(StandardCharsets.US_ASCII);
    return ImageSet.of(busybox, List.of("sh", "busybox", "cat"));
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  @Test
  void imageIdAndDigestAreReproducible() {
    assertThat(set().id(WEB)).isEqualTo(set.id(WEB)).startsWith("sha256:").hasSize(71);
    assertThat(set().digest(WEB)).isEqualTo(set.digest(WEB)).isNotEqualTo(set.id(WEB));
  }

  @Test
  void environmentVariableChangesImageId() {
    assertThat(set.id(WEB.env("VERSION", "2"))).isNotEqualTo(set.id(WEB));
  }

  @Test
  void configurationReflectsImageSettings() {
    assertThat(text(set.configuration(WEB.label("a", "b"))))
        .contains("\"Cmd\":[\"skep-web\"]")
        .contains("\"Env\":[\"PATH=/bin:/usr/bin:/usr/sbin\",\"VERSION=1\"]")
        .contains("\"ExposedPorts\":{\"80/tcp\":{}}")
        .contains("\"Labels\":{\"a\":\"b\"}");
  }

  @Test
  void archiveListsEachImageAndStoresSharedLayerOnce() {
    String archive = text(set.archive(Map.of("one:1", WEB, "two:1", WEB)));
    assertThat(archive).contains("\"RepoTags\":[\"one:1\"]").contains("\"RepoTags\":[\"two:1\"]");
    assertThat(archive.split("/layer.tar\0", -1)).hasSize(2);
  }

  @Test
  void additionalLayerIsStackedOnExistingLayers() {
    Layer servers = Layer.ofFiles("voting", List.of("bin/skep-worker"));
    ImageSet more = set.with(servers);
    assertThat(more.layers()).startsWith(set.layers().getFirst()).endsWith(servers);
    assertThat(text(more.configuration(WEB))).containsSubsequence("diff_ids", servers.digest());
    assertThat(text(more.archive(Map.of("one:1", WEB))).split("/layer.tar\0", -1)).hasSize(3);
  }

  @Test
  void mapsArchitecturesToDockerNames() {
    assertThat(Image.architecture("x86_64")).isEqualTo("amd64");
    assertThat(Image.architecture("aarch64")).isEqualTo("arm64");
  }

  @Test
  void rejectsNameWithoutTag() {
    assertThatThrownBy(() -> Image.of("skep/web", "sh")).hasMessageContaining("REPOSITORY:TAG");
  }
}
