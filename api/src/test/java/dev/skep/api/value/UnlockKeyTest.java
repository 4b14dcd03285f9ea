package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class UnlockKeyTest {
  private final UnlockKey key = UnlockKey.generate(new Random(1));

  @Test
  void roundTripsThroughSwarmFormat() {
    assertThat(key.text()).matches("SWMKEY-1-.{43}");
    assertThat(UnlockKey.parse(" " + key.text() + "\r\n")).isEqualTo(key);
    assertThat(key.toString()).doesNotContain(key.text().substring(9));
  }

  @Test
  void rejectsMalformedKeysWithoutRepeatingThem() {
    String text = key.text();
    for (String malformed :
        List.of("", "foo", text + "A", text.substring(0, 51), text.replace("-1-", "-2-"))) {
      assertThatThrownBy(() -> UnlockKey.parse(malformed)).hasMessage("invalid key string");
    }
  }
}
