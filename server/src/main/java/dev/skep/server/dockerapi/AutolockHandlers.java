package dev.skep.server.dockerapi;

import dev.skep.api.model.Cluster;
import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.ops.membership.AutolockOperations;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Handles the parts of the {@code /swarm} endpoints that concern autolock. */
final class AutolockHandlers {
  private AutolockHandlers() {}

  static CompletionStage<DockerResponse> key(DockerRequest request) {
    return operations(request)
        .key()
        .thenApply(view ->
            DockerResponse.ok(
                new JsonObjectBuilder().put("UnlockKey", Tree.of(view.key())).build()));
  }

  static CompletionStage<DockerResponse> unlock(DockerRequest request) {
    AutolockOperations operations = operations(request);
    String text = request.body("swarm.UnlockRequest").text("UnlockKey");
    UnlockKey key;
    try {
      key = UnlockKey.parse(text);
    } catch (IllegalArgumentException e) {
      throw DockerException.invalid(String.valueOf(e.getMessage()));
    }
    return operations.unlock(key).thenApply(_ -> DockerResponse.ok());
  }

  /** Returns the autolock setting in a swarm spec: true, false, or empty if it is omitted. */
  static String setting(Mapping spec) {
    return spec.mappingOrEmpty("EncryptionConfig").text("AutoLockManagers");
  }

  /**
   * Runs an update of the other settings, and then applies the request's autolock setting and key
   * rotation. Unlike in Swarm, a request that omits the setting does not turn autolock off.
   *
   * @param update fails unless the client has seen the current version of the cluster
   */
  static CompletionStage<?> applyAfter(
      DockerRequest request, Mapping spec, Supplier<CompletionStage<?>> update) {
    // Clients send the whole spec. Comparing it with the state before the version check ensures
    // that an unrelated update does not revert a concurrent change.
    return request
        .latestState()
        .thenApply(state -> state.cluster().map(Cluster::unlockKey).isPresent())
        .thenCompose(wasOn -> update.get().thenCompose(_ -> apply(request, setting(spec), wasOn)));
  }

  private static CompletionStage<?> apply(DockerRequest request, String setting, boolean wasOn) {
    if (!wasOn && setting.equals("true")) {
      return operations(request).enable();
    }
    if (wasOn && setting.equals("false")) {
      return operations(request).disable();
    }
    return wasOn && request.isSet("rotateManagerUnlockKey")
        ? operations(request).rotate()
        : CompletableFuture.completedStage("");
  }

  private static AutolockOperations operations(DockerRequest request) {
    return request.ops().swarm().autolock();
  }
}
