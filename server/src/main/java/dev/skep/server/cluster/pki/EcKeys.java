package dev.skep.server.cluster.pki;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;

/** Creates and decodes P-256 elliptic curve keys, which the root CA and all nodes use. */
public final class EcKeys {
  private EcKeys() {}

  /** Generates a key pair using the platform's secure random number generator. */
  public static KeyPair generate() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the P-256 curve is not available in this Java runtime", e);
    }
  }

  /**
   * Decodes a public key in X.509 encoding.
   *
   * @throws IllegalArgumentException if the data is not a valid elliptic curve public key
   */
  public static PublicKey publicKey(byte[] encoded) {
    try {
      return KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(encoded));
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("invalid elliptic curve public key", e);
    }
  }

  /**
   * Decodes a PKCS #8 private key.
   *
   * @throws IllegalArgumentException if the data is not a valid elliptic curve private key
   */
  static PrivateKey privateKey(byte[] pkcs8) {
    try {
      return KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("invalid elliptic curve private key", e);
    }
  }
}
