package dev.skep.server.ops.encryption;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Thrown when a file cannot be decrypted. The message gives the reason and the fix. It never quotes
 * the file, and there is no cause, because a parser's message could contain plain text.
 */
final class DecryptionException extends RuntimeException {
  DecryptionException(String message) {
    super(message, null, false, false);
  }

  static DecryptionException damaged() {
    return new DecryptionException(
        "the file is truncated or damaged; restore it or encrypt it again");
  }

  static DecryptionException wrongKeys(List<AgeKey> keys) {
    return new DecryptionException(
        "it is not encrypted to a key that it may use; encrypt it to "
            + keys.stream().map(AgeKey::recipient).collect(Collectors.joining(" or ")));
  }
}
