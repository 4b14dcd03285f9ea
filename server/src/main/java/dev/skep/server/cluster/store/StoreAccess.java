package dev.skep.server.cluster.store;

import dev.skep.admission.payload.PayloadAdmission;
import dev.skep.admission.policy.PolicyReview;
import dev.skep.admission.policy.SchemaValidator;
import dev.skep.api.Bytes;
import dev.skep.api.model.Blob;
import dev.skep.api.store.Store;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.SealedValue;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.policy.PolicySchemas;
import java.time.InstantSource;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;

/** Implements {@link ClusterAccess} using a manager's store and the cluster key. */
public final class StoreAccess implements ClusterAccess {
  private final Store store;
  private final EnvelopeCipher cipher;
  private final InstantSource clock;
  private final RandomGenerator random;
  private final SchemaValidator schemaValidator = new PolicySchemas();

  /**
   * @param store this manager's store
   * @param cipher the cipher for the cluster key
   * @param clock the source of request timestamps
   * @param random a thread-safe generator for IDs and retry jitter
   */
  public StoreAccess(
      Store store, EnvelopeCipher cipher, InstantSource clock, RandomGenerator random) {
    this.store = store;
    this.cipher = cipher;
    this.clock = clock;
    this.random = random;
  }

  @Override
  public Store store() {
    return store;
  }

  @Override
  public CompletionStage<SubmitResult> submit(String actor, AdmissionFunction admission) {
    AdmissionFunction reviewed =
        (state, request) ->
            PolicyReview.of(state, admission.evaluate(state, request), schemaValidator);
    return new Submission(store, clock, random, actor, reviewed).start();
  }

  @Override
  public SchemaValidator schemaValidator() {
    return schemaValidator;
  }

  @Override
  public CompletionStage<PayloadVersion> stage(String actor, Bytes content) {
    SealedValue encrypted = cipher.encrypt(content);
    String digest = cipher.digest(content);
    return submit(actor, (state, request) -> PayloadAdmission.stageBlob(request, encrypted))
        .thenApply(result ->
            new PayloadVersion(
                digest,
                PayloadAdmission.blobId(result.admitted().transaction().id()),
                content.length()));
  }

  @Override
  public String digest(Bytes content) {
    return cipher.digest(content);
  }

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
