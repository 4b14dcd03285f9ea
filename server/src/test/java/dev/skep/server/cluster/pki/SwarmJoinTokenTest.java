package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.security.SecureRandom;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SwarmJoinTokenTest {
  private final SecureRandom random = new SecureRandom();
  private final ClusterCa ca = ClusterCa.create(Instant.now(), random);

  @Test
  void tokenUsesSwarmFormat() {
    SwarmJoinToken token = SwarmJoinToken.of(ca.root(), SwarmJoinToken.newSecret(random));

    assertThat(token.text()).matches("SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}");
    assertThat(SwarmJoinToken.parse(token.text())).isEqualTo(token);
  }

  @Test
  void tokensOfSameClusterDifferOnlyInSecret() {
    SwarmJoinToken worker = SwarmJoinToken.of(ca.root(), SwarmJoinToken.newSecret(random));
    SwarmJoinToken manager = SwarmJoinToken.of(ca.root(), SwarmJoinToken.newSecret(random));

    assertThat(worker.rootDigest()).isEqualTo(manager.rootDigest());
    assertThat(worker.secret()).isNotEqualTo(manager.secret());
    assertThat(worker.hasSecret(worker.secret())).isTrue();
    assertThat(worker.hasSecret(manager.secret())).isFalse();
  }

  @Test
  void tokenMatchesOnlyItsOwnRoot() {
    SwarmJoinToken token = SwarmJoinToken.of(ca.root(), SwarmJoinToken.newSecret(random));

    assertThat(token.matchesRoot(ca.root())).isTrue();
    assertThat(token.matchesRoot(ClusterCa.create(Instant.now(), random).root())).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "foo", "SWMTKN-1-bad-bad", "SWMTKN-2-x-y", "SWMTKN-1-x-y"})
  void rejectsMalformedTokenWithSwarmMessage(String text) {
    assertThatThrownBy(() -> SwarmJoinToken.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("invalid join token");
  }

  @Test
  void toStringOmitsSecret() {
    SwarmJoinToken token = SwarmJoinToken.of(ca.root(), SwarmJoinToken.newSecret(random));

    assertThat(token.toString()).doesNotContain(token.secret());
  }
}
