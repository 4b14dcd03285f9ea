package dev.skep.server.leader.image;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.state.Samples;
import dev.skep.api.value.PushedImage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.junit.jupiter.api.Test;

class ImageArchiveFilterTest {
  static final byte[] LAYER = "layer".repeat(200).getBytes(UTF_8);
  private static final byte[] CONFIG =
      "{\"os\":\"linux\",\"architecture\":\"amd64\",\"rootfs\":{\"diff_ids\":[\"sha256:%s\"]}}"
          .formatted(sha256(LAYER))
          .getBytes(UTF_8);
  static final PushedImage IMAGE = new PushedImage("web", "amd64", sha256(CONFIG));

  private static String sha256(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError(e);
    }
  }

  static byte[] archive(byte[] layer) throws IOException {
    byte[] tags = "[{\"RepoTags\":[\"haproxy:3\"]}]".getBytes(UTF_8);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes)) {
      for (var file :
          new TreeMap<>(Map.of("a", CONFIG, "b", layer, "index.json", tags, "manifest.json", tags))
              .entrySet()) {
        TarArchiveEntry entry = new TarArchiveEntry(file.getKey());
        entry.setSize(file.getValue().length);
        tar.putArchiveEntry(entry);
        tar.write(file.getValue());
        tar.closeArchiveEntry();
      }
    }
    return bytes.toByteArray();
  }

  private static LoadBudget budget(long bytes) {
    return new LoadBudget(Samples.id("filter"), () -> bytes);
  }

  private static Map<String, String> filter(byte[] archive) throws IOException {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    try (LoadBudget budget = budget(Long.MAX_VALUE)) {
      ImageArchiveFilter.copy(IMAGE, new ByteArrayInputStream(archive), output, budget);
    }
    TarArchiveInputStream tar =
        new TarArchiveInputStream(new ByteArrayInputStream(output.toByteArray()));
    Map<String, String> files = new HashMap<>();
    for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
      files.put(entry.getName(), new String(tar.readAllBytes(), UTF_8));
    }
    return files;
  }

  private static void assertRejected(PushedImage image, byte[] archive, String message) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    assertThatThrownBy(() ->
            ImageArchiveFilter.copy(
                image, new ByteArrayInputStream(archive), output, budget(100 << 20)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(message);
    assertThat(output.toString(UTF_8)).doesNotContain(image.toString());
  }

  @Test
  void replacesAllManifestsAndTags() throws IOException {
    Map<String, String> files = filter(archive(LAYER));
    assertThat(files.keySet())
        .extracting(name -> name.replaceFirst("^[0-9a-f-]+-", ""))
        .containsExactlyInAnyOrder("2", "3", "4", "config", "manifest.json");
    assertThat(files.get("manifest.json"))
        .contains(IMAGE.toString(), "-2\"]")
        .doesNotContain("haproxy");
  }

  @Test
  void loadsShareNoFileNameThatContainerdStores() throws IOException {
    assertThat(filter(archive(LAYER)).keySet())
        .filteredOn(filter(archive(LAYER))::containsKey)
        .containsExactly("manifest.json");
  }

  @Test
  void rejectsFileThatDoesNotFitTwiceBeforeSendingIt() throws IOException {
    byte[] archive = archive(new byte[1 << 20]);
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    assertThatThrownBy(() ->
            ImageArchiveFilter.copy(
                IMAGE, new ByteArrayInputStream(archive), output, budget((2 << 20) - 1)))
        .isInstanceOf(LoadBudget.NoSpaceException.class);
    assertThat(output.size()).isZero();
  }

  @Test
  void rejectsSmallLayerThatDoesNotFitAfterDecompression() throws IOException {
    ByteArrayOutputStream layer = new ByteArrayOutputStream();
    try (OutputStream gzip = new GZIPOutputStream(layer)) {
      gzip.write(new byte[1 << 20]);
    }
    ByteArrayOutputStream members = new ByteArrayOutputStream();
    for (int i = 0; i < 200; i++) {
      layer.writeTo(members);
    }
    assertRejected(IMAGE, archive(members.toByteArray()), "no space left on device");
  }

  @Test
  void acceptsCompressedLayer() throws IOException {
    ByteArrayOutputStream layer = new ByteArrayOutputStream();
    try (OutputStream gzip = new GZIPOutputStream(layer)) {
      gzip.write(LAYER);
    }
    assertThat(filter(archive(layer.toByteArray()))).containsKey("manifest.json");
  }

  @Test
  void rejectsContentThatDoesNotMatchTheReference() throws IOException {
    assertRejected(IMAGE, archive(new byte[] {1}), "layer 1 is missing");
    assertRejected(
        new PushedImage("web", "amd64", "0".repeat(64)), archive(LAYER), "different image");
    assertRejected(new PushedImage("web", "arm64", IMAGE.digest()), archive(LAYER), "linux/arm64");
  }

  @Test
  void rejectsInterruptedUpload() throws IOException {
    for (int length = 0; length < 2_500; length += 64) {
      assertRejected(IMAGE, Arrays.copyOf(archive(LAYER), length), "");
    }
  }

  @Test
  void corruptedArchiveIsRejectedOrKeepsTheContent() throws IOException {
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      byte[] archive = archive(LAYER);
      archive[random.nextInt(archive.length)] = (byte) random.nextInt();
      try {
        assertThat(filter(archive))
            .containsValue(new String(LAYER, UTF_8))
            .containsValue(new String(CONFIG, UTF_8));
      } catch (IOException e) {
        assertRejected(IMAGE, archive, "");
      }
    }
  }
}
