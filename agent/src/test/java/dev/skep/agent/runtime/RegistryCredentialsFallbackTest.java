package dev.skep.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class RegistryCredentialsFallbackTest {
  private static final List<RegistryCredentials> LOGINS =
      List.of(
          new RegistryCredentials(Bytes.utf8("a"), "login A"),
          new RegistryCredentials(Bytes.utf8("b"), "login B"));

  private final List<Optional<Bytes>> attempts = new ArrayList<>();

  @Test
  void usesTheNextLoginAfterARejection() throws Exception {
    String result =
        RegistryCredentials.tryEach(
            LOGINS,
            header -> {
              attempts.add(header);
              if (attempts.size() == 1) {
                throw new RuntimeFailure.Rejected("unauthorized");
              }
              return "pulled";
            });

    assertThat(result).isEqualTo("pulled");
    assertThat(attempts)
        .containsExactly(Optional.of(Bytes.utf8("a")), Optional.of(Bytes.utf8("b")));
  }

  @Test
  void namesEachLoginWithItsError() {
    assertThatThrownBy(() ->
            RegistryCredentials.tryEach(
                LOGINS,
                header -> {
                  attempts.add(header);
                  throw new RuntimeFailure.Rejected(
                      attempts.size() == 2 ? "manifest unknown" : "unauthorized");
                }))
        .hasMessage("unauthorized (with login A); manifest unknown (with login B)");
    assertThat(attempts).hasSize(3).last().isEqualTo(Optional.empty());
  }

  @Test
  void timeoutEndsTheAttempts() {
    assertThatThrownBy(() ->
            RegistryCredentials.tryEach(
                LOGINS,
                header -> {
                  attempts.add(header);
                  throw new RuntimeFailure.Unavailable("request timed out", new TimeoutException());
                }))
        .isInstanceOf(RuntimeFailure.Unavailable.class);
    assertThat(attempts).hasSize(1);
  }
}
