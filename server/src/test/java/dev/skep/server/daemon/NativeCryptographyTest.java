package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.exceptionfactory.jagged.framework.stream.StandardDecryptingChannelFactory;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519KeyPairGenerator;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import dev.skep.api.crypto.NativeCryptography;
import dev.skep.store.atomix.transport.CipherSuites;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.security.cert.Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the provider with the JDK's. Only child processes install it. */
class NativeCryptographyTest {
  private static final String CIPHER = "ChaCha20-Poly1305";
  private static final String SIGNATURE = "SHA256withECDSA";
  private static final char[] PASSWORD = "password".toCharArray();
  private static final int MESSAGE_BYTES = 100_000;

  private final Provider jdk = Security.getProvider("SunJCE");
  private final Provider library;
  @TempDir Path files;

  NativeCryptographyTest() throws GeneralSecurityException {
    library = new NativeCryptography();
  }

  /** The sizes surround the limit of the reused buffers. The last is a chunk of an age file. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 16_624, 16_625, 65_536})
  void encryptsAndDecryptsInPlaceLikeTheJdk(int size) throws Exception {
    byte[] plain = random(size);
    byte[] encrypted = cipher(jdk, Cipher.ENCRYPT_MODE).doFinal(plain);

    for (ByteBuffer buffer :
        Arrays.asList(ByteBuffer.allocate(size + 50), ByteBuffer.allocateDirect(size + 50))) {
      assertThat(applyInPlace(Cipher.ENCRYPT_MODE, plain, buffer)).isEqualTo(encrypted);
      assertThat(applyInPlace(Cipher.DECRYPT_MODE, encrypted, buffer)).isEqualTo(plain);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100, 65_536})
  void rejectsModifiedAndTruncatedMessages(int size) throws Exception {
    byte[] modified = cipher(jdk, Cipher.ENCRYPT_MODE).doFinal(random(size));
    byte[] truncated = Arrays.copyOf(modified, modified.length - 1);
    modified[0] ^= 1;

    for (byte[] message : Arrays.asList(modified, truncated)) {
      assertThatThrownBy(
              () -> applyInPlace(Cipher.DECRYPT_MODE, message, ByteBuffer.allocate(size + 50)))
          .isInstanceOf(AEADBadTagException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void exchangesAgeFilesWithTheJdk(boolean libraryEncrypts) throws Exception {
    KeyPair keys = new X25519KeyPairGenerator().generateKeyPair();
    var recipient =
        X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(keys.getPublic().toString());
    var identity =
        X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(keys.getPrivate().toString());
    Path file = files.resolve("backup.age");
    byte[] content = random(2 * 65_536 + 100);

    try (OutputStream out =
        Channels.newOutputStream(
            new StandardEncryptingChannelFactory(libraryEncrypts ? library : jdk)
                .newEncryptingChannel(
                    Channels.newChannel(Files.newOutputStream(file)), List.of(recipient)))) {
      out.write(content);
    }

    try (InputStream in =
        Channels.newInputStream(
            new StandardDecryptingChannelFactory(libraryEncrypts ? jdk : library)
                .newDecryptingChannel(Files.newByteChannel(file), List.of(identity)))) {
      assertThat(in.readAllBytes()).isEqualTo(content);
    }
  }

  @Test
  void rejectsTheSignatureOfAnotherMessage() throws Exception {
    KeyPair keys = generateKeys();
    Signature signer = Signature.getInstance(SIGNATURE, "SunEC");
    signer.initSign(keys.getPrivate());
    signer.update(random(10));
    byte[] signature = signer.sign();
    Signature verifier = Signature.getInstance(SIGNATURE, library);
    verifier.initVerify(keys.getPublic());

    verifier.update(random(10));
    assertThat(verifier.verify(signature)).isTrue();
    verifier.update(random(11));
    assertThat(verifier.verify(signature)).isFalse();
  }

  @Test
  void connectsToAPeerWithoutTheLibraryAndAllocatesNoBuffersPerRecord() throws Exception {
    assertThat(runClient(files))
        .contains("native cryptography is enabled", "providers: skep skep skep", "new buffers: 0");
  }

  @Test
  void warnsAndUsesTheJdkIfTheLibraryCannotBeLoaded() throws Exception {
    assertThat(runClient(Files.createFile(files.resolve("not-a-directory"))))
        .contains("native cryptography is unavailable", "providers: SunJCE SUN SunEC");
  }

  /** Exchanges a message with an {@link EchoClient} over mutual TLS, and returns its output. */
  private String runClient(Path libraryDirectory) throws Exception {
    Path keyStore = writeKeyStore();
    try (SSLServerSocket server =
        (SSLServerSocket)
            context(keyStore)
                .getServerSocketFactory()
                .createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      server.setNeedClientAuth(true);
      server.setEnabledCipherSuites(CipherSuites.PREFERRED.toArray(String[]::new));
      FutureTask<byte[]> echo =
          new FutureTask<>(() -> {
            try (Socket socket = server.accept()) {
              socket.getOutputStream().write(random(MESSAGE_BYTES));
              return socket.getInputStream().readAllBytes();
            }
          });
      Thread.ofVirtual().start(echo);
      ExecResult client =
          Command.of(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "--enable-native-access=ALL-UNNAMED",
                  "-Dorg.conscrypt.native.workdir=" + libraryDirectory,
                  "-cp",
                  System.getProperty("java.class.path"),
                  EchoClient.class.getName(),
                  keyStore.toString(),
                  String.valueOf(server.getLocalPort()))
              .run()
              .orThrow();
      assertThat(echo.get()).isEqualTo(random(MESSAGE_BYTES));
      return client.stdout() + client.stderr();
    }
  }

  static final class EchoClient {
    private EchoClient() {}

    public static void main(String[] arguments) throws Exception {
      Skepd.installNativeCryptography();
      BufferPoolMXBean buffers =
          ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
              .filter(pool -> pool.getName().equals("direct"))
              .findAny()
              .orElseThrow();
      try (Socket socket =
          context(Path.of(arguments[0]))
              .getSocketFactory()
              .createSocket(InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[1]))) {
        byte[] message = socket.getInputStream().readNBytes(MESSAGE_BYTES);
        long before = buffers.getCount();
        socket.getOutputStream().write(message);
        System.out.println("new buffers: " + Math.max(0, buffers.getCount() - before));
      }
      System.out.printf(
          "providers: %s %s %s%n",
          Cipher.getInstance(CIPHER).getProvider().getName(),
          MessageDigest.getInstance("SHA-256").getProvider().getName(),
          Signature.getInstance(SIGNATURE).getProvider().getName());
    }
  }

  private Path writeKeyStore() throws Exception {
    KeyPair keys = generateKeys();
    X500Principal name = new X500Principal("CN=test");
    Date expiry = Date.from(Instant.now().plusSeconds(3600));
    Certificate certificate =
        new JcaX509CertificateConverter()
            .getCertificate(
                new JcaX509v3CertificateBuilder(
                        name,
                        BigInteger.ONE,
                        Date.from(Instant.EPOCH),
                        expiry,
                        name,
                        keys.getPublic())
                    .build(new JcaContentSignerBuilder(SIGNATURE).build(keys.getPrivate())));
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry("test", keys.getPrivate(), PASSWORD, new Certificate[] {certificate});
    Path file = files.resolve("keys");
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, PASSWORD);
    }
    return file;
  }

  private static SSLContext context(Path keyStore) throws Exception {
    KeyStore store = KeyStore.getInstance(keyStore.toFile(), PASSWORD);
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, PASSWORD);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  private static KeyPair generateKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    return generator.generateKeyPair();
  }

  /** Calls the cipher like the JDK's TLS does: on two views of a buffer, after a record header. */
  private byte[] applyInPlace(int mode, byte[] message, ByteBuffer buffer) throws Exception {
    ByteBuffer input = buffer.clear().position(5).duplicate().put(message).flip().position(5);
    byte[] result = new byte[cipher(library, mode).doFinal(input, buffer)];
    assertThat(input.remaining()).isZero();
    assertThat(buffer.position()).isEqualTo(5 + result.length);
    buffer.get(5, result);
    return result;
  }

  private static Cipher cipher(Provider provider, int mode) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance(CIPHER, provider);
    cipher.init(mode, new SecretKeySpec(random(32), "ChaCha20"), new IvParameterSpec(random(12)));
    cipher.updateAAD(random(5));
    return cipher;
  }

  /** Returns the same bytes for the same size. */
  private static byte[] random(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }
}
