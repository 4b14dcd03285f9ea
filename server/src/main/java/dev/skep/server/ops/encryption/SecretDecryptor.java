package dev.skep.server.ops.encryption;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.DecryptionKey;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.EncryptedFormat;
import dev.skep.api.value.FileArchive;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SealedValue;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.ReadResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Replaces the encrypted secrets in manifests with their plain text.
 *
 * @param state the state that contains the decryption keys
 * @param unseal decrypts a private key with the cluster key
 */
public record SecretDecryptor(ClusterState state, Function<SealedValue, String> unseal) {

  /**
   * Decrypts each encrypted secret with the keys of its stack, and adds a warning for each
   * encrypted config. Returns the same instance if nothing is encrypted.
   *
   * @throws RejectedException if a secret cannot be decrypted; the secret is its subject
   */
  public ReadResult.Accepted decrypt(ReadResult.Accepted manifests) {
    DesiredObjects objects = manifests.state();
    List<Problem> warnings =
        encrypted(objects, objects.configs(), DesiredStack::configs)
            .map(config -> warning(manifests, config))
            .toList();
    if (warnings.isEmpty()
        && encrypted(objects, objects.secrets(), DesiredStack::secrets).findAny().isEmpty()) {
      return manifests;
    }
    return new ReadResult.Accepted(
        objects.mapSecrets(this::decryptSecret),
        manifests.services(),
        manifests.definitions(),
        Stream.concat(manifests.problems().stream(), warnings.stream())
            .sorted(Comparator.comparing(Problem::file).thenComparingInt(Problem::line))
            .toList(),
        manifests.inputs(),
        manifests.sources());
  }

  private static Stream<DesiredPayload> encrypted(
      DesiredObjects objects,
      List<DesiredPayload> standalone,
      Function<DesiredStack, List<DesiredPayload>> ofStack) {
    return Stream.concat(
            standalone.stream(), objects.stacks().stream().map(ofStack).flatMap(List::stream))
        .filter(payload -> formatOf(payload).isPresent());
  }

  private static Optional<EncryptedFormat> formatOf(DesiredPayload payload) {
    // An archive can contain encrypted files, which are mounted as they are.
    return payload.external() || payload.labels().containsKey(FileArchive.LABEL)
        ? Optional.empty()
        : EncryptedFormat.of(payload.content());
  }

  private static Problem warning(ReadResult.Accepted manifests, DesiredPayload config) {
    Position position = manifests.definitionOf(Kind.CONFIG, config.name()).orElse(Position.NONE);
    return new Problem(
        Problem.Severity.WARNING,
        position.file(),
        position.line(),
        position.column(),
        "config %s is encrypted, but only secrets are decrypted; to give containers the plain text, declare it as a secret"
            .formatted(config.name()));
  }

  private DesiredPayload decryptSecret(String stack, DesiredPayload secret) {
    List<DesiredPayload> result = new ArrayList<>();
    RejectedException.attributeTo(
        Kind.SECRET, secret.name(), () -> result.add(decryptContent(stack, secret)));
    return result.getFirst();
  }

  private DesiredPayload decryptContent(String stack, DesiredPayload secret) {
    Optional<EncryptedFormat> format = formatOf(secret);
    if (format.isEmpty()) {
      return secret;
    }
    try {
      Bytes plain = EncryptedFiles.decrypt(format.get(), secret.content(), keysOf(stack));
      return new DesiredPayload(secret.name(), secret.labels(), false, plain);
    } catch (DecryptionException e) {
      throw Rejection.invalid("cannot decrypt secret " + secret.name() + ": " + e.getMessage());
    }
  }

  private List<AgeKey> keysOf(String stack) {
    List<AgeKey> keys =
        state
            .resources(Kind.DECRYPTION_KEY)
            .map(DecryptionKey.class::cast)
            .filter(key -> key.allows(stack))
            .sorted(Comparator.comparing(DecryptionKey::recipient))
            .map(key -> new AgeKey(key.recipient(), unseal.apply(key.identity())))
            .toList();
    if (keys.isEmpty()) {
      throw new DecryptionException(
          "there is no decryption key for %s; run \"skep secret key create NAME --stack %s\" and encrypt the file to the new key, or import the file's key with --identity"
              .formatted(
                  stack.isEmpty() ? "secrets outside of stacks" : "stack " + stack,
                  stack.isEmpty() ? "'*'" : stack));
    }
    return keys;
  }
}
