package dev.skep.server.cluster.store;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.payload.PayloadAdmission;
import dev.skep.admission.policy.PolicyReview;
import dev.skep.admission.policy.SchemaValidator;
import dev.skep.api.Bytes;
import dev.skep.api.model.Access;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Cluster;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.SerialQueue;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.SealedValue;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.pki.NewRoot;
import dev.skep.server.cluster.policy.PolicySchemas;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The operations that a manager performs on the cluster. All methods are thread-safe and
 * non-blocking.
 */
public final class ClusterAccess implements Decryptor {
  /** Maximum number of one deployer's waiting requests, which equals its connection limit. */
  private static final int MAX_QUEUED_REQUESTS = 1_024;

  private final SerialQueue<Access> deployers;
  private final Store store;
  private final EnvelopeCipher cipher;
  private final InstantSource clock;
  private final RandomGenerator random;
  private final SchemaValidator schemaValidator;
  private final OptionalLong boundTerm;

  /**
   * @param store this manager's store
   * @param cipher the cipher for the cluster key
   * @param clock the source of request timestamps
   * @param random a thread-safe generator for IDs and retry jitter
   */
  public ClusterAccess(
      Store store, EnvelopeCipher cipher, InstantSource clock, RandomGenerator random) {
    this(
        store,
        cipher,
        clock,
        random,
        new PolicySchemas(),
        new SerialQueue<>(MAX_QUEUED_REQUESTS),
        OptionalLong.empty());
  }

  private ClusterAccess(
      Store store,
      EnvelopeCipher cipher,
      InstantSource clock,
      RandomGenerator random,
      SchemaValidator schemaValidator,
      SerialQueue<Access> deployers,
      OptionalLong boundTerm) {
    this.deployers = deployers;
    this.schemaValidator = schemaValidator;
    this.boundTerm = boundTerm;
    this.store = store;
    this.cipher = cipher;
    this.clock = clock;
    this.random = random;
  }

  /**
   * Returns the cluster store. Use {@link Store#state()} for a read that may be stale, {@link
   * Store#latest()} for an up-to-date read, and {@link Store#watch} to receive changes.
   */
  public Store store() {
    return store;
  }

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
  public CompletionStage<SubmitResult> submit(String actor, AdmissionFunction admission) {
    AdmissionFunction reviewed =
        (state, request) -> {
          boundTerm.ifPresent(term -> requireTerm(state, term));
          AdmittedRequest result =
              PolicyReview.of(state, admission.evaluate(state, request), schemaValidator);
          return boundTerm.isEmpty()
              ? result
              : result.withTransaction(result.transaction().withTerm(boundTerm.getAsLong()));
        };
    return new Submission(store, clock, random, actor, reviewed).start();
  }

  /**
   * Like {@link #submit(String, AdmissionFunction)}, for a client. The changes of a deployer are
   * committed one at a time, so that each is checked against a state that includes the earlier
   * ones. Requests to different managers conflict instead; see {@link AccessReview}.
   */
  public CompletionStage<SubmitResult> submit(
      String actor, Access access, AdmissionFunction admission) {
    return serialize(access, () -> submit(actor, admission));
  }

  /**
   * Starts an operation after the earlier ones of the same deployer have ended. Administrators do
   * not wait.
   *
   * @return the operation's result, or a temporary rejection if too many operations are waiting
   */
  public <T> CompletionStage<T> serialize(Access access, Supplier<CompletionStage<T>> operation) {
    return access.isAdmin()
        ? operation.get()
        : deployers
            .submit(access, operation)
            .orElseGet(() ->
                CompletableFuture.failedStage(
                    Rejection.temporary("too many of your requests are waiting; try again later")));
  }

  /**
   * Returns a view of this object whose requests, including {@link #stage}, commit only in the
   * given leader term. In any other term, they fail with {@link StoreException.StaleTerm}.
   */
  public ClusterAccess inTerm(long term) {
    return new ClusterAccess(
        store, cipher, clock, random, schemaValidator, deployers, OptionalLong.of(term));
  }

  /**
   * Checks that a state belongs to a leader term.
   *
   * @throws StoreException.StaleTerm if it does not
   */
  public static void requireTerm(ClusterState state, long term) {
    if (state.term() != term) {
      throw StoreException.of(new TransactionOutcome.StaleTerm(term, state.term()));
    }
  }

  /**
   * Returns the validator that checks services against the cluster's policies. {@link #submit}
   * applies it automatically.
   */
  public SchemaValidator schemaValidator() {
    return schemaValidator;
  }

  /**
   * Encrypts content with the cluster key and stores it as an unreferenced blob. The caller should
   * submit a request that references the blob soon, because unreferenced blobs are
   * garbage-collected.
   *
   * @param actor the actor to record in events
   * @return the version to store in a secret or config, consisting of the keyed digest, the blob ID
   *     and the size; fails in the same cases as {@link #submit}
   */
  public CompletionStage<PayloadVersion> stage(String actor, Bytes content) {
    return stage(actor, Access.ADMIN, content);
  }

  /** Like {@link #stage(String, Bytes)}, but the content counts toward a client's quota. */
  public CompletionStage<PayloadVersion> stage(String actor, Access access, Bytes content) {
    SealedValue encrypted = cipher.encrypt(content);
    String digest = cipher.digest(content);
    return submit(
            actor,
            access,
            (state, request) ->
                AccessReview.withinCapacity(
                    state, access, PayloadAdmission.stageBlob(request, access, encrypted)))
        .thenApply(result ->
            new PayloadVersion(
                digest,
                PayloadAdmission.blobId(result.admitted().transaction().id()),
                content.length()));
  }

  /**
   * Creates the successor of the cluster's signing root, with its key encrypted.
   *
   * @throws IllegalArgumentException as described for {@link NewRoot#create}
   */
  public NewRoot newRoot(Cluster.Trust trust, String certificate, String key) {
    return NewRoot.create(trust, certificate, key, cipher, clock.instant(), random);
  }

  /**
   * Returns the keyed digest that {@link #stage} would assign to the content, so that a diff can be
   * computed without writing anything. Within a cluster, equal content always has the same digest.
   */
  public String digest(Bytes content) {
    return cipher.digest(content);
  }

  /** Encrypts a string with the cluster key, so that it can be stored in the cluster state. */
  public SealedValue encrypt(String text) {
    return cipher.encrypt(text);
  }

  /** Returns the content of a secret's latest version, or empty if no secret has that name. */
  public Optional<Bytes> readSecret(String name) {
    ClusterState state = store.state();
    return state
        .idByName(Kind.SECRET, name)
        .flatMap(id -> state.payload(Kind.SECRET, id))
        .map(secret -> decrypt(secret.versions().getLast()));
  }

  /** Decrypts a string from the cluster state. */
  @Override
  public String decryptString(SealedValue value) {
    return cipher.decryptString(value);
  }

  /**
   * Returns the decrypted content of a staged version.
   *
   * @throws IllegalStateException if the blob no longer exists or was encrypted with a key that
   *     this manager does not have; the message includes the digest but never the content
   */
  @Override
  public Bytes decrypt(PayloadVersion version) {
    Blob blob =
        store
            .state()
            .resource(Kind.BLOB, version.blob())
            .map(Blob.class::cast)
            .orElseThrow(() ->
                new IllegalStateException(
                    "the content of version " + version.digest() + " no longer exists"));
    return cipher.decrypt(blob.content());
  }
}
