package dev.skep.server.cluster.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import org.junit.jupiter.api.Test;

class SecretTextTest {
  @Test
  void onlySurroundingWhitespaceIsRemoved() {
    assertThat(SecretText.of(Bytes.utf8("\r\n pass wört\nline \t\n"))).contains("pass wört\nline");
    assertThat(SecretText.of(Bytes.utf8("\n"))).contains("");
  }

  @Test
  void binaryContentIsNotText() {
    assertThat(SecretText.of(Bytes.of(new byte[] {'a', (byte) 0xff}))).isEmpty();
    assertThat(SecretText.of(Bytes.utf8("a\0b"))).isEmpty();
  }
}
