package dev.skep.admission.key;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Access;
import dev.skep.api.model.DecryptionKey;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.SealedValue;
import java.util.List;
import java.util.Map;

/** Admission rules for decryption keys. */
public final class KeyAdmission {
  /** Maximum number of keys. Each encrypted file is tried with all keys of its stack. */
  private static final int MAX_KEYS = 200;

  private KeyAdmission() {}

  /**
   * Creates a key.
   *
   * @param recipient the public key
   * @param identity the private key, encrypted with the cluster key
   */
  public static AdmittedRequest create(
      ClusterState state,
      Request request,
      String name,
      List<String> stacks,
      String recipient,
      SealedValue identity) {
    Rejection.check(NameRules.validateFileName(name));
    Rejection.check(Access.findPatternProblem("a key", Access.deployer(stacks).stacks()));
    if (state.idByName(Kind.DECRYPTION_KEY, name).isPresent()) {
      throw Rejection.alreadyExists(
          "decryption key " + name + " already exists; choose another name");
    }
    if (state.count(Kind.DECRYPTION_KEY) >= MAX_KEYS) {
      throw Rejection.failedPrecondition(
          "a cluster can have at most " + MAX_KEYS + " decryption keys; remove unused ones");
    }
    TransactionBuilder tx = new TransactionBuilder(request, "secret key create");
    DecryptionKey key =
        new DecryptionKey(
            tx.newMetadata(Kind.DECRYPTION_KEY, name, Map.of()), recipient, identity, stacks);
    tx.create(key);
    return tx.event(
            key, EventReason.KEY_CREATED, "created for the stacks " + String.join(", ", stacks))
        .build();
  }

  /** Deletes a key by its exact name. Secrets that it has decrypted are not affected. */
  public static AdmittedRequest remove(ClusterState state, Request request, String name) {
    Resource key =
        ObjectLookup.findByName(state, Kind.DECRYPTION_KEY, name)
            .orElseThrow(() -> ObjectLookup.notFound(Kind.DECRYPTION_KEY, name));
    TransactionBuilder tx = new TransactionBuilder(request, "secret key rm");
    tx.event(key, EventReason.KEY_REMOVED, "removed").delete(key);
    return tx.build();
  }
}
