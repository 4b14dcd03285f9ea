package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Bytes;
import dev.skep.api.value.SealedValue;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.List;
import org.junit.jupiter.api.Test;

class EnvelopeCipherTest {
  private static final String SECRET = "correct horse battery staple";

  private final SecureRandom random = new SecureRandom();
  private final ClusterKey key = ClusterKey.generate(random);
  private final EnvelopeCipher cipher = new EnvelopeCipher(key, random);

  @Test
  void encryptedValueRoundTripsAndHidesPlaintext() {
    SealedValue encrypted = cipher.encrypt(SECRET);

    assertThat(cipher.decryptString(encrypted)).isEqualTo(SECRET);
    assertThat(new String(encrypted.ciphertext().toArray(), StandardCharsets.ISO_8859_1))
        .doesNotContain("horse");
    assertThat(encrypted.toString()).doesNotContain("horse");
  }

  @Test
  void encryptsEmptyContent() {
    assertThat(cipher.decrypt(cipher.encrypt(Bytes.EMPTY))).isEqualTo(Bytes.EMPTY);
  }

  @Test
  void encryptingTwiceGivesDifferentCiphertexts() {
    assertThat(cipher.encrypt(SECRET)).isNotEqualTo(cipher.encrypt(SECRET));
  }

  @Test
  void rejectsTamperedCiphertext() {
    SealedValue encrypted = cipher.encrypt(SECRET);
    byte[] altered = encrypted.ciphertext().toArray();
    altered[3] ^= 1;

    assertThatThrownBy(() ->
            cipher.decrypt(
                new SealedValue(
                    encrypted.clusterKey(),
                    encrypted.wrappedKey(),
                    encrypted.nonce(),
                    Bytes.of(altered))))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("tampered with");
  }

  @Test
  void errorForWrongClusterKeyIncludesKeyId() {
    EnvelopeCipher other = new EnvelopeCipher(ClusterKey.generate(random), random);

    assertThatThrownBy(() -> other.decrypt(cipher.encrypt(SECRET)))
        .hasMessageContaining(key.id().toString());
  }

  @Test
  void digestDependsOnClusterKey() {
    EnvelopeCipher same = new EnvelopeCipher(key, random);
    EnvelopeCipher other = new EnvelopeCipher(ClusterKey.generate(random), random);

    assertThat(same.digest(Bytes.utf8(SECRET))).isEqualTo(cipher.digest(Bytes.utf8(SECRET)));
    assertThat(other.digest(Bytes.utf8(SECRET))).isNotEqualTo(cipher.digest(Bytes.utf8(SECRET)));
    assertThat(cipher.digest(Bytes.utf8(SECRET))).hasSize(64);
  }

  @Test
  void errorForCorruptKeyOmitsContent() {
    for (String corrupt :
        List.of("hunter2", "hunter2 x", key.id() + " hunter2!", "hunter2-".repeat(3) + "x y")) {
      assertThatThrownBy(() -> ClusterKey.parse(corrupt))
          .hasNoCause()
          .hasMessageNotContaining("hunter2");
    }
  }

  @Test
  void toStringOmitsKeyMaterial() {
    assertThat(key.toString()).isEqualTo("ClusterKey[" + key.id() + "]");
    assertThat(cipher.toString()).isEqualTo("EnvelopeCipher[" + key.id() + "]");
  }
}
