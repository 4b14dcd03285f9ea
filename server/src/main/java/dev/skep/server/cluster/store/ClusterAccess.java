package dev.skep.server.cluster.store;

import dev.skep.admission.policy.SchemaValidator;
import dev.skep.api.Bytes;
import dev.skep.api.store.Store;
import dev.skep.api.value.PayloadVersion;
import java.util.concurrent.CompletionStage;

/**
 * The operations that a manager's API layers perform on the cluster. All methods are thread-safe
 * and non-blocking.
 */
public interface ClusterAccess {
  /**
   * Returns the cluster store. Use {@link Store#state()} for a read that may be stale, {@link
   * Store#latest()} for an up-to-date read, and {@link Store#watch} to receive changes.
   */
  Store store();

  /**
   * Runs an admission function against the latest state and commits the result as one transaction.
   *
   * <p>A request that passes admission is still rejected if it violates a policy.
   *
   * <p>After a conflict, the function is evaluated again. After an unknown outcome or during a
   * leader election, the same transaction is retried until a timeout expires.
   *
   * @param actor the actor to record in events, for example {@code root@/run/skep/skep.sock}
   * @return a stage that fails with {@link dev.skep.admission.decision.RejectedException} if
   *     admission rejects the request, or with a {@link dev.skep.api.store.StoreException}: {@code
   *     Rejected} if the store rejects a transaction based on the latest state, or {@code
   *     Conflict}, {@code NotLeader}, {@code NoQuorum} or {@code OutcomeUnknown} when the retries
   *     are exhausted
   */
  CompletionStage<SubmitResult> submit(String actor, AdmissionFunction admission);

  /**
   * Returns the validator that checks services against the cluster's policies. {@link #submit}
   * applies it automatically.
   */
  SchemaValidator schemaValidator();

  /**
   * Encrypts content with the cluster key and stores it as an unreferenced blob. The caller should
   * submit a request that references the blob soon, because unreferenced blobs are
   * garbage-collected.
   *
   * @param actor the actor to record in events
   * @return the version to store in a secret or config, consisting of the keyed digest, the blob ID
   *     and the size; fails in the same cases as {@link #submit}
   */
  CompletionStage<PayloadVersion> stage(String actor, Bytes content);

  /**
   * Returns the keyed digest that {@link #stage} would assign to the content, so that a diff can be
   * computed without writing anything. Within a cluster, equal content always has the same digest.
   */
  String digest(Bytes content);

  /**
   * Returns the decrypted content of a staged version.
   *
   * @throws IllegalStateException if the blob no longer exists or was encrypted with a key that
   *     this manager does not have; the message includes the digest but never the content
   */
  Bytes decrypt(PayloadVersion version);
}
