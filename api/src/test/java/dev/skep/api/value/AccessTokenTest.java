package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.security.SecureRandom;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccessTokenTest {
  private static final String PIN = "p".repeat(50);

  private final AccessToken token = AccessToken.generate(PIN, new SecureRandom());

  @Test
  void parsesItsTextWithSurroundingWhitespace() {
    assertThat(AccessToken.parse(" " + token.text() + "\n")).isEqualTo(token);
  }

  @Test
  void onlyTheTextContainsTheSecret() {
    assertThat(token + token.hash() + token.id()).doesNotContain(token.secret());
  }

  @Test
  void storedIdAndHashNeverChange() {
    AccessToken fixed = new AccessToken(PIN, "s".repeat(25));

    assertThat(fixed.hash())
        .isEqualTo("67daa9b35f24a20ac41c0322c0d6bb16445b8dd154c17e7697183dcb21ffefbf");
    assertThat(fixed.id()).hasToString("a6oomofwnzlqaf7bik4x00rpo");
  }

  @Test
  void rejectsMalformedTokensWithoutRepeatingThem() {
    String text = token.text();
    for (String bad : List.of("", text + "x", text.substring(1), text.replace("-1-", "-2-"))) {
      assertThatThrownBy(() -> AccessToken.parse(bad))
          .hasMessageStartingWith("malformed token: expected SKEPTKN-1-")
          .hasMessageNotContaining(token.secret());
    }
  }

  @Test
  void explainsThatAJoinTokenIsNotAnAccessToken() {
    assertThatThrownBy(() -> AccessToken.parse("SWMTKN-1-" + PIN + "-" + token.secret()))
        .hasMessageContaining("this is a join token");
  }
}
