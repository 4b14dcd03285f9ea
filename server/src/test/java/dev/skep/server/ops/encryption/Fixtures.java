package dev.skep.server.ops.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import dev.skep.api.Bytes;
import dev.skep.api.value.EncryptedFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Encrypted test files. SOPS 3.13.1 wrote the resources for {@link #KEY} and one other recipient.
 * Each {@code plain.*} file is the output of {@code sops -d} for the {@code all.*} file.
 */
final class Fixtures {
  /** The password in the files. */
  static final String PASSWORD = "hunter2";

  static final AgeKey KEY = AgeKey.parse(text("test-key.txt"));

  private Fixtures() {}

  static byte[] bytes(String name) {
    try (InputStream in = Objects.requireNonNull(Fixtures.class.getResourceAsStream(name), name)) {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static String text(String name) {
    return new String(bytes(name), UTF_8);
  }

  /** Returns a binary age file. */
  static byte[] encrypt(String plain, AgeKey... keys) throws IOException, GeneralSecurityException {
    List<RecipientStanzaWriter> recipients = new ArrayList<>();
    for (AgeKey key : keys) {
      recipients.add(X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(key.recipient()));
    }
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    try (OutputStream out =
        Channels.newOutputStream(
            new StandardEncryptingChannelFactory()
                .newEncryptingChannel(Channels.newChannel(file), recipients))) {
      out.write(plain.getBytes(UTF_8));
    }
    return file.toByteArray();
  }

  /** Detects the format of a file and decrypts it with {@link #KEY}. */
  static byte[] decrypt(byte[] file) {
    Bytes content = Bytes.of(file);
    return EncryptedFiles.decrypt(EncryptedFormat.of(content).orElseThrow(), content, List.of(KEY))
        .toArray();
  }

  static String decrypt(String file) {
    return new String(decrypt(file.getBytes(UTF_8)), UTF_8);
  }
}
