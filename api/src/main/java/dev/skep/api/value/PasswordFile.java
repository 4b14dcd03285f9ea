package dev.skep.api.value;

import dev.skep.api.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The users of a route with basic authentication, parsed from lines of the form {@code NAME:HASH}.
 *
 * <p>The proxy computes the hash for every request and serves nothing else on that thread in the
 * meantime, so the cost of a hash is limited.
 *
 * @param hashes the password hash of each user, in the format of crypt(3)
 */
public record PasswordFile(Map<String, String> hashes) {

  /** A file without users. */
  public static final PasswordFile EMPTY = new PasswordFile(Map.of());

  /** Maximum number of users. */
  public static final int MAX_USERS = 50;

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@+-]{0,63}");
  private static final Pattern HASH =
      Pattern.compile(
          "\\$2[aby]\\$(0[4-9]|10)\\$[./A-Za-z0-9]{53}"
              + "|\\$5\\$[./A-Za-z0-9]{1,16}\\$[./A-Za-z0-9]{43}"
              + "|\\$6\\$[./A-Za-z0-9]{1,16}\\$[./A-Za-z0-9]{86}");

  public PasswordFile {
    hashes = Immutable.map(hashes);
  }

  /**
   * Parses the output of {@code htpasswd -B}. Empty lines and comments are ignored.
   *
   * @throws IllegalArgumentException if the content is invalid; the message names the line and
   *     contains no part of the content
   */
  public static PasswordFile parse(Bytes content) {
    Map<String, String> hashes = new HashMap<>();
    List<String> lines = new String(content.toArray(), StandardCharsets.UTF_8).lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      String[] fields = line.split(":", 2);
      if (fields.length < 2 || !NAME.matcher(fields[0]).matches()) {
        throw invalid(i, "is not NAME:HASH with a name of letters, digits and . _ @ + -");
      }
      if (!HASH.matcher(fields[1]).matches()) {
        throw invalid(i, "has no bcrypt hash with a cost of at most 10, or SHA-2 crypt hash");
      }
      if (hashes.put(fields[0], fields[1]) != null) {
        throw new IllegalArgumentException("line " + (i + 1) + " repeats a user; remove it");
      }
    }
    if (hashes.isEmpty() || hashes.size() > MAX_USERS) {
      throw new IllegalArgumentException(
          "the file has %s users, but must have 1 to %s".formatted(hashes.size(), MAX_USERS));
    }
    return new PasswordFile(hashes);
  }

  /** Returns whether {@link #parse} accepts a user. */
  public static boolean isValid(String name, String hash) {
    return NAME.matcher(name).matches() && HASH.matcher(hash).matches();
  }

  /**
   * Returns the work to compute all hashes, in bcrypt iterations of about 60 microseconds. A SHA-2
   * crypt hash takes about as long as bcrypt with a cost of 6.
   */
  public long iterations() {
    return hashes.values().stream()
        .mapToLong(hash -> 1L << (hash.startsWith("$2") ? Integer.parseInt(hash, 4, 6, 10) : 6))
        .sum();
  }

  private static IllegalArgumentException invalid(int index, String problem) {
    return new IllegalArgumentException(
        "line %s %s; create each line with 'htpasswd -nB NAME'".formatted(index + 1, problem));
  }

  /** Returns a description that omits the hashes. */
  @Override
  public String toString() {
    return "PasswordFile[" + hashes.size() + " users]";
  }
}
