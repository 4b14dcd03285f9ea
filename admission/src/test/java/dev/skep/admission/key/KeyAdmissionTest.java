package dev.skep.admission.key;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.api.model.DecryptionKey;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeyAdmissionTest {
  private final AdmissionFixture fixture = AdmissionFixture.empty();

  private static Operation create(String name, String... stacks) {
    return (state, request) ->
        KeyAdmission.create(
            state, request, name, List.of(stacks), "age1", Samples.encrypted("identity"));
  }

  @Test
  void keyIsLimitedToItsStacks() {
    fixture.request(create("prod", "shop-*"));

    DecryptionKey key =
        (DecryptionKey) fixture.state().resources(Kind.DECRYPTION_KEY).findFirst().orElseThrow();
    assertThat(Stream.of("shop-eu", "blog", "").filter(key::allows)).containsExactly("shop-eu");
  }

  @Test
  void rejectsInvalidAndDuplicateKeys() {
    fixture.request(create("prod", "*"));

    assertThat(fixture.rejection(create("prod", "*")).message()).contains("already exists");
    assertThat(fixture.rejection(create("other")).message()).startsWith("a key needs");
    assertThat(fixture.admits(create("a b", "*"))).isFalse();
  }

  @Test
  void limitsNumberOfKeys() {
    for (int i = 0; i < 200; i++) {
      fixture.request(create("key" + i, "*"));
    }

    assertThat(fixture.rejection(create("more", "*")).message()).contains("at most 200");
  }

  @Test
  void removesKeyOnlyByExactName() {
    fixture.request(create("prod", "*"));

    assertThat(fixture.admits((state, request) -> KeyAdmission.remove(state, request, "pro")))
        .isFalse();
    fixture.request((state, request) -> KeyAdmission.remove(state, request, "prod"));
    assertThat(fixture.state().count(Kind.DECRYPTION_KEY)).isZero();
  }
}
