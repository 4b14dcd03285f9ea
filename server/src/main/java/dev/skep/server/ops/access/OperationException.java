package dev.skep.server.ops.access;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.Resource;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.ImageTransferException;
import dev.skep.server.leader.volume.VolumeException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A classified failure of an operation. Adapters pass every failure to {@link #of}, and map only
 * the {@link Reason} to their own status codes.
 */
public final class OperationException extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final Logger LOG = LoggerFactory.getLogger(OperationException.class);

  /** The classes of failure that at least one API distinguishes. */
  public enum Reason {
    DENIED,
    NOT_FOUND,
    AMBIGUOUS,
    ALREADY_EXISTS,
    NETWORK_EXISTS,
    INVALID,
    INVALID_MANIFEST,
    MALFORMED_CONSTRAINT,
    FAILED_PRECONDITION,
    FORCE_REQUIRED,
    UNSUPPORTED,
    CONFLICT,
    NO_QUORUM,
    OUTCOME_UNKNOWN,
    COMPACTED,
    MEMBERSHIP,
    NOT_MANAGER,
    MANAGER_UNAVAILABLE,
    LOADING,
    LOCKED,
    NOT_LOCKED,
    WRONG_UNLOCK_KEY,
    RATE_LIMITED,
    BAD_ADDRESS,
    BAD_TOKEN,
    TOKEN_REJECTED,
    LEAVE_REJECTED,
    TIMEOUT,
    CANNOT_SERVE,
    NODE_UNREACHABLE,
    INTERNAL
  }

  private final Reason reason;
  private final String dockerMessage;
  private final transient List<ManifestProblem> problems;
  private final transient Rejection.@Nullable ForceRequired unconfirmed;

  public OperationException(Reason reason, String message, String dockerMessage) {
    this(reason, message, dockerMessage, List.of());
  }

  private OperationException(
      Reason reason, String message, String dockerMessage, List<ManifestProblem> problems) {
    this(reason, message, dockerMessage, problems, null);
  }

  private OperationException(
      Reason reason,
      String message,
      String dockerMessage,
      List<ManifestProblem> problems,
      Rejection.@Nullable ForceRequired unconfirmed) {
    // These are expected outcomes, so skip the cost of capturing a stack trace.
    super(message, null, false, false);
    this.reason = reason;
    this.dockerMessage = dockerMessage;
    this.problems = problems;
    this.unconfirmed = unconfirmed;
  }

  /** Returns the harmful consequences, if the request failed because it did not confirm them. */
  public Optional<Rejection.ForceRequired> unconfirmed() {
    return Optional.ofNullable(unconfirmed);
  }

  public static OperationException invalidManifest(List<Problem> problems) {
    String first = problems.isEmpty() ? "invalid manifest" : problems.getFirst().toString();
    return new OperationException(
        Reason.INVALID_MANIFEST, first, first, problems.stream().map(ManifestProblem::of).toList());
  }

  /** Rejects an update that is based on another version of the object. */
  public static void requireVersion(Resource object, long version) {
    if (object.meta().version() != version) {
      throw conflict("update out of sequence");
    }
  }

  private static OperationException conflict(String message) {
    return new OperationException(
        Reason.CONFLICT,
        message + "; the object is being modified concurrently, try again",
        "update out of sequence");
  }

  /** Classifies a failure. An unexpected one is logged in full and gets a generic message. */
  public static OperationException of(Throwable failure) {
    return switch (Futures.unwrap(failure)) {
      case OperationException classified -> classified;
      case RejectedException rejected -> fromRejection(rejected.rejection());
      case StoreException store -> fromStore(store);
      case LifecycleException lifecycle ->
          new OperationException(
              reasonOf(lifecycle),
              String.valueOf(lifecycle.getMessage()),
              lifecycle.dockerMessage());
      case UnreachableException unreachable ->
          withMessage(Reason.NODE_UNREACHABLE, String.valueOf(unreachable.getMessage()));
      case ImageTransferException image ->
          withMessage(
              image.isUnreachable() ? Reason.NODE_UNREACHABLE : Reason.FAILED_PRECONDITION,
              String.valueOf(image.getMessage()));
      case VolumeException volume ->
          withMessage(
              volume.isUnreachable() ? Reason.NODE_UNREACHABLE : Reason.FAILED_PRECONDITION,
              String.valueOf(volume.getMessage()));
      case Throwable unexpected -> {
        LOG.error("request failed with an internal error", unexpected);
        yield new OperationException(
            Reason.INTERNAL,
            "internal error; see the skepd log for details",
            "internal error in skepd; see the daemon log for details");
      }
    };
  }

  /** Returns whether a failure is a timeout, after which the operation can still succeed. */
  public static boolean mayHaveTakenEffect(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    return cause instanceof StoreException.OutcomeUnknown
        || (cause instanceof LifecycleException lifecycle && reasonOf(lifecycle) == Reason.TIMEOUT);
  }

  /**
   * Returns why a client's role does not allow a request, or empty for any other failure. The
   * message names objects and settings, but contains no confidential values.
   */
  public static Optional<String> denialOf(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    return cause instanceof OperationException || cause instanceof RejectedException
        ? Optional.of(of(cause))
            .filter(classified -> classified.reason == Reason.DENIED)
            .map(OperationException::dockerMessage)
        : Optional.empty();
  }

  private static OperationException withMessage(Reason reason, String message) {
    return new OperationException(reason, message, message);
  }

  private static OperationException fromRejection(Rejection rejection) {
    Reason reason =
        switch (rejection) {
          case Rejection.Denied _ -> Reason.DENIED;
          case Rejection.NotFound _ -> Reason.NOT_FOUND;
          case Rejection.Ambiguous _ -> Reason.AMBIGUOUS;
          case Rejection.AlreadyExists _ -> Reason.ALREADY_EXISTS;
          case Rejection.NetworkExists _ -> Reason.NETWORK_EXISTS;
          case Rejection.Invalid _ -> Reason.INVALID;
          case Rejection.MalformedConstraint _ -> Reason.MALFORMED_CONSTRAINT;
          case Rejection.FailedPrecondition _, Rejection.Temporary _, Rejection.Forbidden _ ->
              Reason.FAILED_PRECONDITION;
          case Rejection.ForceRequired _ -> Reason.FORCE_REQUIRED;
          case Rejection.Unsupported _ -> Reason.UNSUPPORTED;
        };
    String hint =
        rejection.hint().isEmpty() || rejection instanceof Rejection.NotFound
            ? rejection.hint()
            : "\n" + rejection.hint();
    return new OperationException(
        reason,
        rejection.message() + hint,
        rejection.message(),
        List.of(),
        rejection instanceof Rejection.ForceRequired harm ? harm : null);
  }

  private static OperationException fromStore(StoreException failure) {
    String message = String.valueOf(failure.getMessage());
    return switch (failure) {
      case StoreException.Conflict _ -> conflict(message);
      case StoreException.Rejected _ -> withMessage(Reason.FAILED_PRECONDITION, message);
      case StoreException.NotLeader _ ->
          withMessage(Reason.NO_QUORUM, StoreException.NoQuorum.MESSAGE);
      case StoreException.SlowQuorum _ ->
          new OperationException(Reason.NO_QUORUM, message, "context deadline exceeded");
      case StoreException.NoQuorum _ ->
          new OperationException(Reason.NO_QUORUM, message, StoreException.NoQuorum.MESSAGE);
      case StoreException.OutcomeUnknown _ ->
          new OperationException(
              Reason.OUTCOME_UNKNOWN,
              message + "; the change may have been applied; check before retrying",
              "context deadline exceeded");
      case StoreException.Compacted _ -> withMessage(Reason.COMPACTED, message);
    };
  }

  private static Reason reasonOf(LifecycleException failure) {
    return switch (failure.reason()) {
      case ALREADY_MEMBER, NOT_MEMBER -> Reason.MEMBERSHIP;
      case NOT_MANAGER -> Reason.NOT_MANAGER;
      case MANAGER_UNAVAILABLE -> Reason.MANAGER_UNAVAILABLE;
      case LOADING -> Reason.LOADING;
      case LOCKED -> Reason.LOCKED;
      case NOT_LOCKED -> Reason.NOT_LOCKED;
      case WRONG_UNLOCK_KEY -> Reason.WRONG_UNLOCK_KEY;
      case RATE_LIMITED -> Reason.RATE_LIMITED;
      case BAD_ADDRESS -> Reason.BAD_ADDRESS;
      case BAD_TOKEN, WRONG_CLUSTER -> Reason.BAD_TOKEN;
      case TOKEN_REJECTED -> Reason.TOKEN_REJECTED;
      case LEAVE_REJECTED -> Reason.LEAVE_REJECTED;
      case TIMEOUT -> Reason.TIMEOUT;
      case CANNOT_SERVE -> Reason.CANNOT_SERVE;
    };
  }

  /** Returns a copy whose message starts with the position in a manifest that caused it. */
  public OperationException at(Position position) {
    Problem located =
        new Problem(
            Problem.Severity.ERROR,
            position.file(),
            position.line(),
            position.column(),
            String.valueOf(getMessage()));
    return new OperationException(reason, located.toString(), dockerMessage);
  }

  /** Returns the class of the failure. */
  public Reason reason() {
    return reason;
  }

  /** Returns Docker Swarm's message for this failure, which has no hints about skep commands. */
  public String dockerMessage() {
    return dockerMessage;
  }

  /** Returns the errors and their positions for {@link Reason#INVALID_MANIFEST}. */
  public List<ManifestProblem> problems() {
    return problems;
  }
}
