package dev.skep.server.leader.backup;

import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import dev.skep.api.state.Backup;
import dev.skep.api.wire.codec.BackupCodec;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;

/** Encrypts backups of the cluster state with age. */
public final class BackupEncryption {
  private final List<RecipientStanzaWriter> recipients = new ArrayList<>();

  /**
   * Prepares the encryption to the given public keys.
   *
   * @throws IllegalArgumentException if a key is invalid. The message can be shown to users.
   */
  public BackupEncryption(List<String> keys) {
    for (String key : keys) {
      try {
        recipients.add(X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(key));
      } catch (GeneralSecurityException | IllegalArgumentException e) {
        // Omit the value, because it could be a private key.
        throw new IllegalArgumentException(
            "recipient %s is not a valid age public key (age1...); copy it again, or create a key with 'skep backup keygen'"
                .formatted(recipients.size() + 1));
      }
    }
  }

  /** Writes an encrypted backup, and closes the channel only if it is complete. */
  public void write(Backup backup, WritableByteChannel channel)
      throws IOException, GeneralSecurityException {
    OutputStream encrypted =
        Channels.newOutputStream(
            new StandardEncryptingChannelFactory().newEncryptingChannel(channel, recipients));
    BackupCodec.write(backup, encrypted);
    // Closing writes age's last chunk, so it must not happen after a failure.
    encrypted.close();
  }
}
