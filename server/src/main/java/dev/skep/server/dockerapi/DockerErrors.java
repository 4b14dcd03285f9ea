package dev.skep.server.dockerapi;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.store.StoreException;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.tunnel.UnreachableException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps all failures to the status codes and messages that the Docker Engine returns for them. */
final class DockerErrors {
  private static final Logger LOG = LoggerFactory.getLogger(DockerErrors.class);

  private DockerErrors() {}

  /** Converts a failure to the error response for the client. */
  static DockerException of(Throwable failure) {
    return switch (failure) {
      case CompletionException wrapper when wrapper.getCause() != null -> of(wrapper.getCause());
      case ExecutionException wrapper when wrapper.getCause() != null -> of(wrapper.getCause());
      case DockerException known -> known;
      case RejectedException rejected -> fromRejection(rejected.rejection());
      case StoreException store -> fromStoreFailure(store);
      case LifecycleException lifecycle ->
          new DockerException(status(lifecycle.reason()), lifecycle.dockerMessage());
      case UnreachableException unreachable ->
          new DockerException(503, String.valueOf(unreachable.getMessage()));
      default -> {
        LOG.error("unexpected error while handling a Docker API request", failure);
        yield new DockerException(500, "internal error in skepd; see the daemon log for details");
      }
    };
  }

  /**
   * Formats a message as a gRPC error, the way the Docker Engine relays errors from Swarm managers.
   */
  static String rpc(String code, String message) {
    return "rpc error: code = " + code + " desc = " + message;
  }

  /**
   * Returns whether the failure means that the latest state cannot be read because the cluster has
   * no quorum.
   */
  static boolean isNoQuorum(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? isNoQuorum(failure.getCause())
        : failure instanceof StoreException.NoQuorum;
  }

  private static DockerException fromRejection(Rejection rejection) {
    String message = rejection.message();
    return switch (rejection) {
      case Rejection.NotFound _ -> DockerException.notFound(message);
      case Rejection.Ambiguous _ -> DockerException.invalid(message);
      // The Docker Engine checks for duplicate network names itself, so this error has no gRPC
      // prefix.
      case Rejection.NetworkExists _ -> new DockerException(409, message);
      case Rejection.AlreadyExists _ -> new DockerException(409, rpc("AlreadyExists", message));
      // SwarmKit does not set a gRPC status code for this error.
      case Rejection.MalformedConstraint _ -> new DockerException(500, rpc("Unknown", message));
      case Rejection.Invalid _ -> DockerException.invalid(rpc("InvalidArgument", message));
      case Rejection.FailedPrecondition _, Rejection.Temporary _, Rejection.Forbidden _ ->
          DockerException.invalid(rpc("FailedPrecondition", message));
      case Rejection.Unsupported _ -> new DockerException(501, rpc("Unimplemented", message));
    };
  }

  private static DockerException fromStoreFailure(StoreException failure) {
    String message = String.valueOf(failure.getMessage());
    return switch (failure) {
      case StoreException.NoQuorum _, StoreException.NotLeader _ ->
          new DockerException(500, rpc("Unknown", StoreException.NoQuorum.MESSAGE));
      case StoreException.OutcomeUnknown _ ->
          new DockerException(500, rpc("DeadlineExceeded", "context deadline exceeded"));
      case StoreException.Conflict _ -> DockerException.outOfSequence();
      case StoreException.Rejected _ -> DockerException.invalid(rpc("FailedPrecondition", message));
      case StoreException.Compacted _ -> new DockerException(500, rpc("OutOfRange", message));
    };
  }

  private static int status(LifecycleException.Reason reason) {
    return switch (reason) {
      case ALREADY_MEMBER, NOT_MEMBER, NOT_MANAGER, LOADING, LEAVE_REJECTED, TIMEOUT -> 503;
      case BAD_ADDRESS, TOKEN_REJECTED -> 400;
      case BAD_TOKEN, WRONG_CLUSTER, CANNOT_SERVE -> 500;
    };
  }
}
