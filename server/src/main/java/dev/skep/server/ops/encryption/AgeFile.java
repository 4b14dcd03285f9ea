package dev.skep.server.ops.encryption;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.UnsupportedRecipientStanzaException;
import com.exceptionfactory.jagged.framework.stream.StandardDecryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;

/** Decrypts age files (https://age-encryption.org/v1). */
final class AgeFile {
  /** Maximum number of recipients. Each one costs a key agreement for each key that is tried. */
  static final int MAX_RECIPIENTS = 100;

  private static final String ARMOR_HEADER = "-----BEGIN AGE ENCRYPTED FILE-----";
  private static final String ARMOR_FOOTER = "-----END AGE ENCRYPTED FILE-----";

  private AgeFile() {}

  /** Decrypts a binary file with the first key that is one of its recipients. */
  static byte[] decrypt(byte[] file, List<AgeKey> keys) {
    checkRecipientCount(file);
    for (AgeKey key : keys) {
      try (InputStream plain = open(file, key)) {
        return plain.readAllBytes();
      } catch (UnsupportedRecipientStanzaException _) {
        // The file is not encrypted to this key, so try the next one.
      } catch (IOException | GeneralSecurityException | RuntimeException _) {
        throw DecryptionException.damaged();
      }
    }
    throw DecryptionException.wrongKeys(keys);
  }

  /** Removes the ASCII armor. Accepts any line endings, because Git can convert them. */
  static byte[] removeArmor(String armored) {
    List<String> lines = armored.strip().lines().map(String::strip).toList();
    if (lines.isEmpty()
        || !lines.getFirst().equals(ARMOR_HEADER)
        || !lines.getLast().equals(ARMOR_FOOTER)) {
      throw DecryptionException.damaged();
    }
    try {
      return Base64.getDecoder().decode(String.join("", lines.subList(1, lines.size() - 1)));
    } catch (IllegalArgumentException _) {
      throw DecryptionException.damaged();
    }
  }

  private static void checkRecipientCount(byte[] file) {
    long recipients =
        new String(file, ISO_8859_1).lines().filter(line -> line.startsWith("-> ")).count();
    if (recipients > MAX_RECIPIENTS) {
      throw new DecryptionException(
          "it has more than %d recipients; encrypt it to fewer keys".formatted(MAX_RECIPIENTS));
    }
  }

  private static InputStream open(byte[] file, AgeKey key)
      throws IOException, GeneralSecurityException {
    RecipientStanzaReader reader =
        X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(key.identity());
    return Channels.newInputStream(
        new StandardDecryptingChannelFactory()
            .newDecryptingChannel(
                Channels.newChannel(new ByteArrayInputStream(file)), List.of(reader)));
  }
}
