package dev.skep.server.leader.git;

import dev.skep.api.model.HealthReason;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import org.apache.sshd.common.config.keys.KeyUtils;
import org.apache.sshd.common.config.keys.PublicKeyEntry;
import org.apache.sshd.common.config.keys.writer.openssh.OpenSSHKeyPairResourceWriter;
import org.apache.sshd.common.util.security.SecurityUtils;
import org.jspecify.annotations.Nullable;

/** Generates, parses and formats SSH keys. */
public final class SshKeys {
  private static final int ED25519_BITS = 256;

  private SshKeys() {}

  /** Returns a new Ed25519 private key in OpenSSH format. */
  public static String generate() {
    try {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      OpenSSHKeyPairResourceWriter.INSTANCE.writePrivateKey(
          KeyUtils.generateKeyPair("ssh-ed25519", ED25519_BITS), "skep", null, out);
      return out.toString(StandardCharsets.US_ASCII);
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot generate an SSH key", e);
    }
  }

  /**
   * Returns the public half of a private key, in the format of {@code authorized_keys}.
   *
   * @throws GitException if the text is not an unencrypted private key
   */
  public static String publicKeyOf(String privateKey) throws GitException {
    return PublicKeyEntry.toString(parsePrivate(privateKey).getPublic());
  }

  static KeyPair parsePrivate(String text) throws GitException {
    try {
      InputStream in = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
      @Nullable Iterable<KeyPair> keys =
          SecurityUtils.loadKeyPairIdentities(null, () -> "key", in, null);
      if (keys != null && keys.iterator().hasNext()) {
        return keys.iterator().next();
      }
      throw invalidKey();
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      // The cause is omitted, because its message could contain part of the key.
      throw invalidKey();
    }
  }

  private static GitException invalidKey() {
    return new GitException(
        HealthReason.INVALID_CREDENTIALS,
        "the SSH key is not a private key, or it has a passphrase; use an unencrypted private key in OpenSSH or PEM format");
  }
}
