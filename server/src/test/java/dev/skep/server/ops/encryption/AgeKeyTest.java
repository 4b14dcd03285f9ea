package dev.skep.server.ops.encryption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

class AgeKeyTest {
  private final AgeKey key = AgeKey.generate();

  @Test
  void derivesThePublicKeyFromThePrivateKey() {
    assertThat(AgeKey.parse("# A comment.\r\n" + key.identity() + "\r\n")).isEqualTo(key);
    assertThat(Fixtures.text("test-key.txt")).contains("public key: " + Fixtures.KEY.recipient());
  }

  @Test
  void toStringHidesThePrivateKey() {
    assertThat(key.toString()).contains(key.recipient()).doesNotContain(key.identity());
  }

  @Test
  void requiresExactlyOneValidKey() {
    assertRejected(key.recipient(), "no age private key");
    assertRejected(key.identity() + "\n" + key.identity(), "2 private keys");
    assertRejected(key.identity().substring(0, 60), "damaged");
  }

  private void assertRejected(String text, String reason) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> AgeKey.parse(text))
        .withMessageContaining(reason)
        .withMessageNotContaining(key.identity().substring(20, 40))
        .withNoCause();
  }
}
