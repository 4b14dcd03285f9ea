package dev.skep.server.ops.encryption;

import static dev.skep.server.ops.encryption.Fixtures.KEY;
import static dev.skep.server.ops.encryption.Fixtures.PASSWORD;
import static dev.skep.server.ops.encryption.Fixtures.encrypt;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.skep.admission.decision.RejectedException;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.intent.StandalonePayload;
import dev.skep.api.model.DecryptionKey;
import dev.skep.api.model.Metadata;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SealedValue;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SecretDecryptorTest {
  private final AgeKey other = AgeKey.generate();
  private ClusterState state = ClusterState.EMPTY;

  @Test
  void decryptsWithAnyKeyOfTheStack() throws Exception {
    addKey(KEY, "shop-*");
    addKey(other, "shop-eu");
    for (AgeKey key : List.of(KEY, other)) {
      DesiredObjects objects = stack("shop-eu", encrypt(PASSWORD, AgeKey.generate(), key));

      assertThat(decrypt(manifests(objects)).state())
          .isEqualTo(stack("shop-eu", PASSWORD.getBytes(UTF_8)));
    }
  }

  @Test
  void stackCannotUseTheKeyOfAnotherStack() throws Exception {
    addKey(KEY, "shop");
    byte[] age = encrypt(PASSWORD, KEY);
    assertRejected(stack("blog", age), "skep secret key create NAME --stack blog");

    addKey(other, "blog");
    assertRejected(stack("blog", age), "encrypt it to " + other.recipient());
    assertRejected(stack("blog", Fixtures.bytes("all.yaml")), "encrypt it to " + other.recipient());
  }

  @Test
  void standaloneSecretNeedsAKeyForAllStacks() throws Exception {
    addKey(KEY, "shop");
    DesiredObjects objects = standalone(ManifestKind.SECRET, encrypt(PASSWORD, KEY, other));
    assertRejected(objects, "--stack '*'");

    addKey(other, "*");
    assertThat(decrypt(manifests(objects)).state().secrets())
        .isEqualTo(payloads(PASSWORD.getBytes(UTF_8)));
  }

  @Test
  void rejectsEmptyPlainText() throws Exception {
    addKey(KEY, "shop");
    assertRejected(stack("shop", encrypt("", KEY)), "plain text is empty");
  }

  @Test
  void warnsAboutAnEncryptedConfigAndKeepsIt() throws Exception {
    addKey(KEY, "*");
    DesiredObjects objects = standalone(ManifestKind.CONFIG, encrypt(PASSWORD, KEY));

    ReadResult.Accepted result = decrypt(manifests(objects));

    assertThat(result.state()).isEqualTo(objects);
    assertThat(result.problems())
        .singleElement()
        .asString()
        .startsWith("app.yaml:7:3: config db is encrypted");
  }

  @Test
  void returnsTheSameInstanceIfNothingIsEncrypted() {
    ReadResult.Accepted manifests = manifests(stack("shop", PASSWORD.getBytes(UTF_8)));
    assertThat(decrypt(manifests)).isSameAs(manifests);
  }

  private void assertRejected(DesiredObjects objects, String reason) {
    assertThatExceptionOfType(RejectedException.class)
        .isThrownBy(() -> decrypt(manifests(objects)))
        .withMessageStartingWith("cannot decrypt secret db: ")
        .withMessageContaining(reason)
        .withMessageNotContaining(PASSWORD)
        .satisfies(e ->
            assertThat(e.subject()).hasValue(new RejectedException.Subject(Kind.SECRET, "db")));
  }

  private void addKey(AgeKey key, String stacks) {
    Id id = Id.random(new SplittableRandom(state.count(Kind.DECRYPTION_KEY)));
    SealedValue identity =
        new SealedValue(id, Bytes.EMPTY, Bytes.EMPTY, Bytes.utf8(key.identity()));
    DecryptionKey resource =
        new DecryptionKey(
            Metadata.of(id, key.recipient(), Map.of()), key.recipient(), identity, List.of(stacks));
    Transaction put = Transaction.of(Id.derive(id, "put"), List.of(new Mutation.Put(resource)));
    state = state.apply(new LogEntry(put, Instant.EPOCH)).state();
  }

  private ReadResult.Accepted decrypt(ReadResult.Accepted manifests) {
    return new SecretDecryptor(state, sealed -> new String(sealed.ciphertext().toArray(), UTF_8))
        .decrypt(manifests);
  }

  private static List<DesiredPayload> payloads(byte[] content) {
    return List.of(new DesiredPayload("db", Map.of("team", "a"), false, Bytes.of(content)));
  }

  private static DesiredObjects standalone(ManifestKind kind, byte[] content) {
    return DesiredObjects.of(new StandalonePayload(kind, payloads(content).getFirst(), ""));
  }

  private static DesiredObjects stack(String name, byte[] secret) {
    return DesiredObjects.of(
        new DesiredStack(name, "", List.of(), List.of(), payloads(secret), List.of()));
  }

  private static ReadResult.Accepted manifests(DesiredObjects objects) {
    return new ReadResult.Accepted(
        objects,
        Map.of(),
        Map.of("config/db", new Position("app.yaml", 7, 3)),
        List.of(),
        Inputs.none(),
        List.of());
  }
}
