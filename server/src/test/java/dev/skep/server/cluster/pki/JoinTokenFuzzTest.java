package dev.skep.server.cluster.pki;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import java.util.List;

/** Fuzzes the token in a join request. */
class JoinTokenFuzzTest implements FuzzTarget {
  private static final SwarmJoinToken TOKEN = new SwarmJoinToken("p".repeat(50), "s".repeat(25));

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.utf8(TOKEN.text(), " " + TOKEN.text() + "\n");
  }

  @Override
  public boolean check(byte[] input) {
    String text = new String(input, UTF_8);
    SwarmJoinToken token;
    try {
      token = SwarmJoinToken.parse(text);
    } catch (IllegalArgumentException e) {
      FuzzTarget.assertOmits(e, TOKEN.secret());
      return false;
    }
    assertThat(token.text()).isEqualTo(text.strip());
    assertThat(token.hasSecret(TOKEN.secret())).isEqualTo(token.secret().equals(TOKEN.secret()));
    return true;
  }
}
