package dev.skep.server.ops.encryption;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.key.KeyAdmission;
import dev.skep.api.model.DecryptionKey;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SealedValue;
import dev.skep.api.wire.rest.DecryptionKeyView;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.view.GitSourceViews;
import java.util.concurrent.CompletionStage;

/** Manages the keys that decrypt the secrets in manifests. No operation returns a private key. */
public final class KeyOperations {
  private final Authorizer authorizer;

  public KeyOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Generates or imports a key. */
  public CompletionStage<DecryptionKeyView> create(DecryptionKeyView.CreateRequest body) {
    ChangeRequest change = authorizer.change();
    AgeKey key;
    try {
      key = body.identity().isEmpty() ? AgeKey.generate() : AgeKey.parse(body.identity());
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid(String.valueOf(e.getMessage()));
    }
    SealedValue identity = change.cluster().encrypt(key.identity());
    return change
        .submit((state, request) ->
            KeyAdmission.create(
                state, request, body.name(), body.stacks(), key.recipient(), identity))
        .thenApply(result ->
            GitSourceViews.of(
                ObjectLookup.named(
                    result.committed().state(),
                    Kind.DECRYPTION_KEY,
                    DecryptionKey.class,
                    body.name())));
  }

  /** Deletes a key. */
  public CompletionStage<?> remove(String name) {
    return authorizer
        .change()
        .submit((state, request) -> KeyAdmission.remove(state, request, name));
  }
}
