package dev.skep.api.wire.compose;

import dev.skep.api.model.Access;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.Quota;
import dev.skep.api.model.StatusReporting;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts the spec of a Git source to the {@code spec} of its manifest. */
public final class GitSourceSpecs {
  private GitSourceSpecs() {}

  /** Returns the manifest's fields, without those that are empty or false. */
  public static Mapping toTree(GitSourceSpec spec) {
    JsonObjectBuilder fields =
        new JsonObjectBuilder()
            .put("url", Tree.of(spec.url()))
            .putIfNotEmpty("ref", ref(spec.ref()))
            .putIfNotEmpty("path", Tree.of(spec.path()))
            .put("interval", duration(spec.interval()))
            .put("timeout", duration(spec.timeout()))
            .putIfNotEmpty("prune", Tree.of(spec.prune()))
            .putIfNotEmpty("suspend", Tree.of(spec.suspend()))
            .putIfNotEmpty("selfHeal", Tree.of(spec.selfHeal()))
            .put("set", Tree.of(spec.set()))
            .putIfNotEmpty("variables", Tree.ofStringMap(spec.variables()))
            .putIfNotEmpty("profiles", Tree.ofStrings(spec.profiles()))
            .putIfNotEmpty("relativeMounts", Tree.of(spec.relativeMounts()))
            .put("resolveImage", Tree.of(spec.resolveImage()));
    return putAccess(fields, spec.access())
        .putIfNotEmpty("credentials", RecordMapper.writeSparse(spec.credentials()))
        .putIfNotEmpty("allowedSigners", Tree.ofStrings(spec.allowedSigners()))
        .putIfNotEmpty("webhookSecret", Tree.of(spec.webhookSecret()))
        .putIfNotEmpty("reportStatus", reportStatus(spec.reportStatus()))
        .build();
  }

  /** Adds the keys with which a manifest declares rights. */
  static JsonObjectBuilder putAccess(JsonObjectBuilder fields, Access access) {
    return fields
        .put("role", Tree.of(access.role().wireName()))
        .putIfNotEmpty("stacks", Tree.ofStrings(access.stacks()))
        .putIfNotEmpty(
            "grants", Tree.ofStrings(access.grants().stream().map(Access.Grant::wireName).toList()))
        .putIfNotEmpty("domains", Tree.ofStrings(access.domains()))
        .putIfNotEmpty("quota", quota(access.quotaOrDefault()));
  }

  private static Tree reportStatus(@Nullable StatusReporting settings) {
    return settings == null
        ? Tree.of("")
        : new JsonObjectBuilder()
            .put("provider", Tree.of(settings.provider().wireName()))
            .putIfNotEmpty("token", Tree.of(settings.token()))
            .putIfNotEmpty("apiUrl", Tree.of(settings.apiUrl()))
            .putIfNotEmpty("context", Tree.of(settings.context()))
            .putIfNotEmpty("ca", Tree.of(settings.ca()))
            .build();
  }

  private static Tree quota(Quota quota) {
    return new JsonObjectBuilder()
        .putIfNotEmpty("tasks", quota.tasks() == 0 ? Tree.of("") : Tree.of(quota.tasks()))
        .putIfNotEmpty("cpus", limit("nanoCpus", quota.nanoCpus()))
        .putIfNotEmpty("memory", limit("memoryBytes", quota.memoryBytes()))
        .putIfNotEmpty("stored", limit("memoryBytes", quota.storedBytes()))
        .build();
  }

  private static Tree limit(String unit, long amount) {
    return Tree.of(amount == 0 ? "" : ComposeValues.of(unit, amount));
  }

  private static Tree duration(Duration duration) {
    return Tree.of(ComposeValues.duration(duration));
  }

  private static Tree ref(String ref) {
    if (ref.startsWith(GitSourceSpec.BRANCH_PREFIX)) {
      return Tree.ofStringMap(
          Map.of("branch", ref.substring(GitSourceSpec.BRANCH_PREFIX.length())));
    } else if (ref.startsWith(GitSourceSpec.TAG_PREFIX)) {
      return Tree.ofStringMap(Map.of("tag", ref.substring(GitSourceSpec.TAG_PREFIX.length())));
    }
    return Tree.ofStringMap(
        ref.equals(GitSourceSpec.DEFAULT_BRANCH) ? Map.of() : Map.of("commit", ref));
  }
}
