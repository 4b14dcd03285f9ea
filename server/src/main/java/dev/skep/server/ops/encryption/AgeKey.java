package dev.skep.server.ops.encryption;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.exceptionfactory.jagged.x25519.X25519KeyFactory;
import com.exceptionfactory.jagged.x25519.X25519KeyPairGenerator;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyPair;
import java.util.List;
import javax.crypto.spec.SecretKeySpec;

/**
 * An X25519 key pair in the text format of age.
 *
 * @param recipient the public key, which starts with {@code age1}
 * @param identity the private key, which starts with {@code AGE-SECRET-KEY-1}
 */
public record AgeKey(String recipient, String identity) {
  private static final String IDENTITY_PREFIX = "AGE-SECRET-KEY-1";

  /** Generates a random key. */
  public static AgeKey generate() {
    try {
      KeyPair pair = new X25519KeyPairGenerator().generateKeyPair();
      return new AgeKey(text(pair.getPublic()), text(pair.getPrivate()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot generate an X25519 key", e);
    }
  }

  /**
   * Parses an identity file, such as the output of {@code age-keygen}.
   *
   * @throws IllegalArgumentException if the file does not contain exactly one valid key. The
   *     message never quotes the file.
   */
  public static AgeKey parse(String identityFileText) {
    List<String> identities =
        identityFileText
            .lines()
            .map(String::strip)
            .filter(line -> line.startsWith(IDENTITY_PREFIX))
            .toList();
    if (identities.isEmpty()) {
      throw new IllegalArgumentException(
          "the identity file contains no age private key (%s...); use a file that age-keygen created, because SSH, plugin, post-quantum, and passphrase-protected keys are not supported"
              .formatted(IDENTITY_PREFIX));
    } else if (identities.size() > 1) {
      throw new IllegalArgumentException(
          "the identity file contains %d private keys; import each key from its own file"
              .formatted(identities.size()));
    }
    String identity = identities.getFirst();
    try {
      // Accept only a key that can later be used for decryption.
      var _ = X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(identity);
      Key key = new SecretKeySpec(identity.getBytes(US_ASCII), "X25519");
      return new AgeKey(text(new X25519KeyFactory().translateKey(key)), identity);
    } catch (GeneralSecurityException | RuntimeException e) {
      // Omit the cause, because its message could contain part of the key.
      throw new IllegalArgumentException(
          "the private key in the identity file is damaged; use another copy of the file");
    }
  }

  private static String text(Key key) {
    return new String(key.getEncoded(), US_ASCII);
  }

  @Override
  public String toString() {
    return "AgeKey[" + recipient + "]";
  }
}
