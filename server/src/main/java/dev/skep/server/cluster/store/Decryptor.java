package dev.skep.server.cluster.store;

import dev.skep.api.Bytes;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.SealedValue;

/** Decrypts the confidential parts of the cluster state. */
public interface Decryptor {

  /**
   * Returns the content of a secret, config or registry login.
   *
   * @throws IllegalStateException if it no longer exists or cannot be decrypted
   */
  Bytes decrypt(PayloadVersion version);

  /**
   * Returns a string that is stored in a resource.
   *
   * @throws IllegalStateException if it cannot be decrypted
   */
  String decryptString(SealedValue value);
}
