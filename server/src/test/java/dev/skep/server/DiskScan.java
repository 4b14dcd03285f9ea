package dev.skep.server;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Searches every file in a directory tree for secrets, in all encodings that skep uses. */
public final class DiskScan {
  private final Map<String, byte[]> secrets = new TreeMap<>();

  /** Adds a secret, which is identified by its name in the results. */
  public DiskScan secret(String name, byte[] value) {
    secrets.put(name, value.clone());
    return this;
  }

  public DiskScan secret(String name, String value) {
    return secret(name, value.getBytes(StandardCharsets.UTF_8));
  }

  /** Adds the secret part of an elliptic curve key, without the structure around it. */
  public DiskScan secret(String name, PrivateKey key) {
    byte[] scalar = ((ECPrivateKey) key).getS().toByteArray();
    // The first byte can be a sign byte.
    return secret(name, Arrays.copyOfRange(scalar, 1, scalar.length));
  }

  /** Returns an entry such as {@code cluster key in member/cluster.key} for each occurrence. */
  public List<String> findIn(Path directory) throws IOException {
    List<String> found = new ArrayList<>();
    try (Stream<Path> tree = Files.walk(directory)) {
      for (Path file : tree.filter(Files::isRegularFile).toList()) {
        String content = withoutLineBreaks(Files.readAllBytes(file));
        secrets.forEach((name, value) -> {
          if (encodings(value).anyMatch(content::contains)) {
            found.add(name + " in " + directory.relativize(file));
          }
        });
      }
    }
    return found;
  }

  private static Stream<String> encodings(byte[] value) {
    // Base64 has three alignments, and its last group depends on the bytes that follow.
    Stream<String> base64 =
        IntStream.range(0, 3)
            .mapToObj(
                skip -> Arrays.copyOfRange(value, skip, value.length - (value.length - skip) % 3))
            .map(Base64.getEncoder()::encodeToString);
    return Stream.concat(
        Stream.of(withoutLineBreaks(value), HexFormat.of().formatHex(value)), base64);
  }

  /** Removes the line breaks of PEM, also where JSON has escaped them. */
  private static String withoutLineBreaks(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1).replace("\n", "").replace("\\n", "");
  }
}
