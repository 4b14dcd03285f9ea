package dev.skep.server.dockerapi;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Normalizes JSON field names to the case used in Docker's API documentation. The Docker Engine
 * matches field names case-insensitively, and clients rely on that, for example by sending {@code
 * replicated} or {@code HealthCheck}.
 */
final class FieldNameNormalizer {
  /** The field names that can occur in Swarm API requests. No two of them differ only in case. */
  private static final Map<String, String> CANONICAL_NAMES =
      canonicalNames(
          """
          Address AdvertiseAddr Aliases AppArmor Architecture Args Attachable AutoLockManagers \
          AuxiliaryAddresses Availability BindOptions CAConfig CapabilityAdd CapabilityDrop \
          CheckDuplicate Command Condition Config ConfigFrom ConfigID ConfigName ConfigOnly Configs \
          Consistency Constraints ContainerSpec CreateMountpoint CredentialSpec DNSConfig Data \
          DataPathAddr DataPathPort DefaultAddrPool Delay DependsOn Digest Dir Disable \
          DiscreteResourceSpec Dispatcher Driver DriverConfig DriverOpts ElectionTick EnableIPv4 \
          EnableIPv6 EncryptionConfig EndpointSpec Engine Env ExternalCAs FailureAction File \
          ForceNewCluster ForceRotate ForceUpdate GID Gateway GenericResources Global GlobalJob \
          Groups Hard Healthcheck HeartbeatPeriod HeartbeatTick HostIP Hostname Hosts IPAM IPRange Image \
          Ingress Init Internal Interval Isolation JoinToken KeepOldSnapshots Kind Labels Limits \
          ListenAddr LogDriver LogEntriesForSlowFollowers MaxAttempts MaxConcurrent MaxFailureRatio \
          MaxReplicas MemoryBytes MemorySwappiness Mode Monitor Mounts Name NamedResourceSpec \
          Nameservers NanoCPUs \
          Networks NoCopy NoNewPrivileges NodeCertExpiry NonRecursive OS OomScoreAdj OpenStdin \
          Options Orchestration Order Parallelism Pids Placement Platforms Ports Preferences \
          Privileges Profile Propagation Protocol PreserveClientIP PublishMode PublishedPort Raft ReadOnly \
          ReadOnlyForceRecursive Registry \
          RemoteAddrs Replicas Replicated ReplicatedJob Reservations Resources RestartPolicy Retries \
          Role RollbackConfig Runtime SELinuxContext Scope Search Seccomp SecretID SecretName Secrets \
          SigningCACert SigningCAKey SizeBytes SnapshotInterval Soft Source Spec Spread \
          SpreadDescriptor StartInterval StartPeriod StopGracePeriod StopSignal Subnet SubnetSize \
          Subpath SwapBytes Sysctls TTY Target TargetPort TaskDefaults TaskHistoryRetentionLimit \
          TaskTemplate \
          Templating Test Timeout TmpfsOptions TotalCompletions Type UID Ulimits UnlockKey \
          UpdateConfig User Value VolumeOptions Window\
          """);

  /** Fields whose nested keys are defined by users or by skep, and are therefore not normalized. */
  private static final Set<String> OPAQUE_FIELDS =
      Set.of(
          "AuxiliaryAddresses",
          "DependsOn",
          "DriverOpts",
          "Engine",
          "Isolation",
          "Labels",
          "Options",
          "PostStart",
          "PreStop",
          "Readiness",
          "Sysctls");

  private FieldNameNormalizer() {}

  private static Map<String, String> canonicalNames(String names) {
    Map<String, String> canonicalNames = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String name : names.split(" ")) {
      canonicalNames.put(name, name);
    }
    return canonicalNames;
  }

  /** Returns a copy of the object with normalized field names. Unknown names are left unchanged. */
  static Mapping normalize(Mapping original) {
    LinkedHashMap<String, Mapping.Entry> normalized = new LinkedHashMap<>();
    original
        .entries()
        .forEach((key, entry) -> {
          String name = CANONICAL_NAMES.getOrDefault(key, key);
          Tree value = OPAQUE_FIELDS.contains(name) ? entry.value() : normalizeValue(entry.value());
          if (name.equals(key) || !original.entries().containsKey(name)) {
            normalized.put(name, new Mapping.Entry(entry.key(), value));
          }
        });
    return new Mapping(original.position(), normalized);
  }

  private static Tree normalizeValue(Tree value) {
    return switch (value) {
      case Mapping object -> normalize(object);
      case Sequence list when list.items().stream().anyMatch(Mapping.class::isInstance) ->
          new Sequence(
              list.position(),
              list.items().stream().map(FieldNameNormalizer::normalizeValue).toList());
      default -> value;
    };
  }
}
