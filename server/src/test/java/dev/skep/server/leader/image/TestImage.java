package dev.skep.server.leader.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

/**
 * An image whose layers are arbitrary bytes.
 *
 * @param layers the digests of the contents, which are computed once because a layer can be large
 */
public record TestImage(String path, List<byte[]> contents, List<String> layers) {
  public TestImage(String path, List<byte[]> contents) {
    this(path, contents, contents.stream().map(TestImage::digest).toList());
  }

  public static TestImage of(String path, byte[]... layers) {
    return new TestImage(path, List.of(layers));
  }

  /** Returns a layer that does not compress. */
  public static byte[] layer(int seed, int bytes) {
    byte[] content = new byte[bytes];
    new Random(seed).nextBytes(content);
    return content;
  }

  public static String digest(byte[] content) {
    return BlobVerifier.digestOf(content);
  }

  public static byte[] gzip(byte[] content) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream gzip = new GZIPOutputStream(bytes)) {
      gzip.write(content);
    }
    return bytes.toByteArray();
  }

  public byte[] config() {
    return "{\"os\":\"linux\",\"architecture\":\"amd64\",\"rootfs\":{\"diff_ids\":%s}}"
        .formatted(JsonWriter.compact(Tree.ofStrings(layers())))
        .getBytes(UTF_8);
  }

  public PushedImage reference() {
    return new PushedImage(path, "amd64", digest(config()).substring("sha256:".length()));
  }

  public String name() {
    return reference().toString();
  }

  /** Writes the image to one store, and returns its record. */
  public Image storeIn(LayerStore store, LayerStore.Client client) throws IOException {
    for (byte[] content : Stream.concat(contents.stream(), Stream.of(config())).toList()) {
      store.write(digest(content), client, new ByteArrayInputStream(content));
    }
    Image record = new Image(name(), layers(), Instant.EPOCH, List.of(client.name()));
    store.commit(record, client);
    return record;
  }
}
