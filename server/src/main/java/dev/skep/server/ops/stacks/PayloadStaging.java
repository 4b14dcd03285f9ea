package dev.skep.server.ops.stacks;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.Principal;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/** Stores the content of secrets and configs as blobs so that a transaction can reference it. */
public record PayloadStaging(ClusterAccess cluster, Principal principal) {
  public PayloadStaging(ChangeRequest change) {
    this(change.cluster(), change.principal());
  }

  /**
   * Stages the content of all secrets and configs in the manifests. Admission calls the resulting
   * function with a cluster state to obtain the staged versions.
   *
   * @param dryRun if true, nothing is stored, and new content is represented by versions without a
   *     blob
   */
  CompletionStage<Function<ClusterState, StagedPayloads>> contents(
      DesiredObjects desired, boolean dryRun) {
    Map<String, Bytes> secrets =
        contents(
            desired.secrets(),
            desired.stacks().stream().flatMap(stack -> stack.secrets().stream()));
    Map<String, Bytes> configs =
        contents(
            desired.configs(),
            desired.stacks().stream().flatMap(stack -> stack.configs().stream()));
    if (dryRun) {
      return CompletableFuture.completedStage(state ->
          new StagedPayloads(
              previewVersions(state, Kind.SECRET, secrets),
              previewVersions(state, Kind.CONFIG, configs)));
    }
    return stageAll(Kind.SECRET, secrets)
        .thenCompose(secretVersions ->
            stageAll(Kind.CONFIG, configs)
                .thenApply(configVersions -> {
                  StagedPayloads payloads = new StagedPayloads(secretVersions, configVersions);
                  return state -> payloads;
                }));
  }

  /**
   * Collects secret or config content, keyed by the object's full name, which is unique within the
   * cluster.
   */
  private static Map<String, Bytes> contents(
      List<DesiredPayload> standalone, Stream<DesiredPayload> stackPayloads) {
    Map<String, Bytes> contents = new TreeMap<>();
    Stream.concat(standalone.stream(), stackPayloads)
        .filter(payload -> !payload.external())
        .forEach(payload -> contents.put(payload.name(), payload.content()));
    return contents;
  }

  private Map<String, PayloadVersion> previewVersions(
      ClusterState state, Kind kind, Map<String, Bytes> contents) {
    Map<String, PayloadVersion> versions = new HashMap<>();
    contents.forEach((name, content) -> {
      String digest = digest(kind, name, content);
      versions.put(
          name,
          findExistingVersion(state, kind, name, digest)
              .orElseGet(() -> new PayloadVersion(digest, new Id(0, 0), content.length())));
    });
    return versions;
  }

  /** Stages each secret or config whose content is not stored in the cluster yet, one at a time. */
  private CompletionStage<Map<String, PayloadVersion>> stageAll(
      Kind kind, Map<String, Bytes> contents) {
    CompletionStage<Map<String, PayloadVersion>> stage =
        CompletableFuture.completedStage(new HashMap<>());
    for (Map.Entry<String, Bytes> content : contents.entrySet()) {
      stage =
          stage.thenCompose(versions ->
              version(kind, content.getKey(), content.getValue())
                  .thenApply(version -> {
                    versions.put(content.getKey(), version);
                    return versions;
                  }));
    }
    return stage;
  }

  /** Returns the version that has the content, and stages the content if there is none. */
  CompletionStage<PayloadVersion> version(Kind kind, String name, Bytes content) {
    return findExistingVersion(cluster.store().state(), kind, name, digest(kind, name, content))
        .map(CompletableFuture::completedStage)
        .orElseGet(() -> stage(kind, name, content));
  }

  /** Stores the content of one secret or config. */
  public CompletionStage<PayloadVersion> stage(Kind kind, String name, Bytes content) {
    return cluster
        .stage(principal.name(), principal.access(), content)
        .thenApply(staged ->
            new PayloadVersion(digest(kind, name, content), staged.blob(), staged.sizeBytes()));
  }

  /**
   * Returns the digest of a secret's or config's content. Every client can read digests, so they
   * depend on the name. Otherwise, a deployer could test guesses for another stack's secret by
   * storing them in its own.
   */
  String digest(Kind kind, String name, Bytes content) {
    return cluster.digest(Bytes.utf8(kind + " " + name + " " + cluster.digest(content)));
  }

  private static Optional<PayloadVersion> findExistingVersion(
      ClusterState state, Kind kind, String name, String digest) {
    return state
        .idByName(kind, name)
        .flatMap(id -> state.payload(kind, id))
        .flatMap(payload -> payload.version(digest));
  }

  /** Decodes the base64 content of the named file, secret or config. */
  static Bytes decode(String name, String base64) {
    try {
      return Bytes.of(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid("the content of " + name + " is not valid base64");
    }
  }
}
