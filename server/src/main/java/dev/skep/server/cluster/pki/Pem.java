package dev.skep.server.cluster.pki;

import dev.skep.api.value.SealedValue;
import dev.skep.api.wire.codec.ApiCodec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;
import org.bouncycastle.util.io.pem.PemWriter;

/** Encodes and decodes certificates and keys in PEM format (RFC 7468). */
public final class Pem {
  private static final String CERTIFICATE = "CERTIFICATE";
  private static final String KEY = "PRIVATE KEY";
  private static final String SEALED = "SKEP ENCRYPTED DATA";

  private Pem() {}

  /** Encodes a certificate as PEM. */
  public static String of(X509Certificate certificate) {
    try {
      return encodeBlock(CERTIFICATE, certificate.getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("cannot encode the certificate", e);
    }
  }

  /** Encodes certificates as PEM, in order. */
  public static String of(List<X509Certificate> certificates) {
    return certificates.stream().map(Pem::of).collect(Collectors.joining());
  }

  /**
   * Encodes a private key as PKCS #8 PEM. Store the result only in encrypted values or private
   * files.
   */
  public static String of(PrivateKey key) {
    return encodeBlock(KEY, key.getEncoded());
  }

  /** Encodes a key from {@link EcKeys} in SEC 1 format, for programs that cannot read PKCS #8. */
  public static String sec1(PrivateKey key) {
    ECPrivateKey ec = (ECPrivateKey) key;
    try {
      return encodeBlock(
          "EC " + KEY,
          new org.bouncycastle.asn1.sec.ECPrivateKey(
                  ec.getParams().getOrder().bitLength(), ec.getS(), SECObjectIdentifiers.secp256r1)
              .getEncoded());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot encode the private key", e);
    }
  }

  /** Encodes an encrypted value as PEM. */
  public static String of(SealedValue value) {
    return encodeBlock(SEALED, ApiCodec.encode(value).getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Parses the encrypted value in a PEM string, or returns empty if there is none.
   *
   * @throws IllegalArgumentException if the value is malformed
   */
  public static Optional<SealedValue> sealedValue(String text) {
    return decodeBlocks(SEALED, text).stream()
        .findFirst()
        .map(json -> ApiCodec.decode(new String(json, StandardCharsets.UTF_8), SealedValue.class));
  }

  /**
   * Parses all certificates in a PEM string, in order.
   *
   * @throws IllegalArgumentException if a certificate is invalid
   */
  public static List<X509Certificate> certificates(String text) {
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      List<X509Certificate> found = new ArrayList<>();
      for (byte[] encoded : decodeBlocks(CERTIFICATE, text)) {
        found.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(encoded)));
      }
      return found;
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("cannot parse certificate: " + e.getMessage(), e);
    }
  }

  /**
   * Parses a PEM string that contains a single certificate.
   *
   * @throws IllegalArgumentException if it does not contain exactly one certificate
   */
  public static X509Certificate certificate(String text) {
    return requireSingle("certificate", certificates(text));
  }

  /**
   * Parses the private key in a PEM string.
   *
   * @throws IllegalArgumentException if it does not contain exactly one key; the message does not
   *     include the key
   */
  public static PrivateKey privateKey(String text) {
    return EcKeys.privateKey(requireSingle("private key", decodeBlocks(KEY, text)));
  }

  static <T> T requireSingle(String description, List<T> found) {
    if (found.size() != 1) {
      throw new IllegalArgumentException("expected one " + description + ", found " + found.size());
    }
    return found.getFirst();
  }

  static String encodeBlock(String type, byte[] content) {
    StringWriter text = new StringWriter();
    try (PemWriter writer = new PemWriter(text)) {
      writer.writeObject(new PemObject(type, content));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write PEM data to memory", e);
    }
    return text.toString();
  }

  static List<byte[]> decodeBlocks(String type, String text) {
    List<byte[]> found = new ArrayList<>();
    try (PemReader reader = new PemReader(new StringReader(text))) {
      for (PemObject next = reader.readPemObject(); next != null; next = reader.readPemObject()) {
        if (next.getType().equals(type)) {
          found.add(next.getContent());
        }
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("invalid PEM data: " + e.getMessage(), e);
    }
    return found;
  }
}
