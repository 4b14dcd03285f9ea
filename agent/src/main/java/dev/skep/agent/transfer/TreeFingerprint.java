package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Summarizes the list of a directory's files. It covers their ctimes, which no container can set,
 * so any change to a file changes it. A rename of the directory itself does not.
 *
 * @param digest a SHA-256 hash in hexadecimal
 * @param usedBytes the disk usage, which can change while the files do not
 */
record TreeFingerprint(String digest, long usedBytes) {
  /** Reads a file that has the output of {@link Sandbox#list}. */
  static TreeFingerprint of(Path listing) throws IOException {
    try (InputStream input = Files.newInputStream(listing)) {
      return of(input);
    }
  }

  /** Reads the output of {@link Sandbox#list}. */
  static TreeFingerprint of(InputStream listing) throws IOException {
    MessageDigest digest;
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
    long used = 0;
    NulLines lines = new NulLines(listing);
    for (String line = lines.next(); line != null; line = lines.next()) {
      ListedFile file = ListedFile.parse(line);
      used += file.usedBytes();
      String version = file.path().equals(ListedFile.ROOT) ? file.inode() : file.version();
      String entry = file.contentBytes() + " " + file.attributes() + " " + version;
      digest.update((entry + " " + file.path() + "\0").getBytes(ISO_8859_1));
    }
    return new TreeFingerprint(HexFormat.of().formatHex(digest.digest()), used);
  }
}
