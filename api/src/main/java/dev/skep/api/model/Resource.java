package dev.skep.api.model;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonSubTypes.Type;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.skep.api.Id;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryLogin;
import java.util.List;
import java.util.Set;

/**
 * An object in the cluster store. The type names in the annotation are part of the storage format.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
@JsonSubTypes({
  @Type(value = Cluster.class, name = "cluster"),
  @Type(value = Node.class, name = "node"),
  @Type(value = Service.class, name = "service"),
  @Type(value = ServiceRevision.class, name = "service-revision"),
  @Type(value = Task.class, name = "task"),
  @Type(value = Network.class, name = "network"),
  @Type(value = Secret.class, name = "secret"),
  @Type(value = Config.class, name = "config"),
  @Type(value = Policy.class, name = "policy"),
  @Type(value = Stack.class, name = "stack"),
  @Type(value = RemovedStack.class, name = "removed-stack"),
  @Type(value = Blob.class, name = "blob"),
  @Type(value = ApplySet.class, name = "set"),
  @Type(value = Notification.class, name = "notification"),
  @Type(value = Volume.class, name = "volume"),
  @Type(value = Token.class, name = "token"),
  @Type(value = GitSource.class, name = "git-source"),
  @Type(value = DecryptionKey.class, name = "decryption-key"),
  @Type(value = Ingress.class, name = "ingress"),
  @Type(value = RouteCertificate.class, name = "certificate"),
  @Type(value = RouteSuspension.class, name = "route-suspension"),
  @Type(value = AcmeAccount.class, name = "acme-account"),
  @Type(value = ScheduledBackup.class, name = "backup"),
  @Type(value = VolumeCleanup.class, name = "volume-cleanup"),
  @Type(value = FloatingAddress.class, name = "floating-address"),
  @Type(value = IdentityProvider.class, name = "identity-provider")
})
public sealed interface Resource
    permits Cluster,
        Node,
        Service,
        ServiceRevision,
        Task,
        Network,
        Payload,
        Policy,
        Stack,
        RemovedStack,
        Blob,
        ApplySet,
        Notification,
        Volume,
        Token,
        GitSource,
        DecryptionKey,
        Ingress,
        RouteCertificate,
        RouteSuspension,
        AcmeAccount,
        ScheduledBackup,
        VolumeCleanup,
        FloatingAddress,
        IdentityProvider {
  /** The resource kinds for which {@link #contents} can be non-empty. */
  Set<Kind> KINDS_WITH_CONTENTS =
      Set.of(Kind.SECRET, Kind.CONFIG, Kind.SERVICE, Kind.CLUSTER, Kind.REMOVED_STACK);

  /** Returns the resource's ID, name, labels, version, and timestamps. */
  Metadata meta();

  /** Returns the resource ID. */
  default Id id() {
    return meta().id();
  }

  /** Returns the resource kind. */
  default Kind kind() {
    return switch (this) {
      case Cluster ignored -> Kind.CLUSTER;
      case Node ignored -> Kind.NODE;
      case Service ignored -> Kind.SERVICE;
      case ServiceRevision ignored -> Kind.SERVICE_REVISION;
      case Task ignored -> Kind.TASK;
      case Network ignored -> Kind.NETWORK;
      case Secret ignored -> Kind.SECRET;
      case Config ignored -> Kind.CONFIG;
      case Policy ignored -> Kind.POLICY;
      case Stack ignored -> Kind.STACK;
      case RemovedStack ignored -> Kind.REMOVED_STACK;
      case Blob ignored -> Kind.BLOB;
      case ApplySet ignored -> Kind.SET;
      case Notification ignored -> Kind.NOTIFICATION;
      case Volume ignored -> Kind.VOLUME;
      case Token ignored -> Kind.TOKEN;
      case GitSource ignored -> Kind.GITSOURCE;
      case DecryptionKey ignored -> Kind.DECRYPTION_KEY;
      case Ingress ignored -> Kind.INGRESS;
      case RouteCertificate ignored -> Kind.CERTIFICATE;
      case RouteSuspension ignored -> Kind.ROUTE_SUSPENSION;
      case AcmeAccount ignored -> Kind.ACME_ACCOUNT;
      case ScheduledBackup ignored -> Kind.BACKUP;
      case VolumeCleanup ignored -> Kind.VOLUME_CLEANUP;
      case FloatingAddress ignored -> Kind.FLOATINGADDRESS;
      case IdentityProvider ignored -> Kind.IDENTITYPROVIDER;
    };
  }

  /**
   * Returns the secret and config versions that this resource refers to. Their blobs must be
   * retained while the resource refers to them.
   */
  default List<PayloadVersion> contents() {
    return switch (this) {
      case Payload payload -> payload.versions();
      case Service service -> service.logins().stream().map(RegistryLogin::credentials).toList();
      case Cluster cluster -> cluster.logins().stream().map(RegistryLogin::credentials).toList();
      default -> List.of();
    };
  }

  /** Returns a copy with the given metadata. */
  default Resource with(Metadata newMeta) {
    return switch (this) {
      case Cluster cluster -> cluster.withMeta(newMeta);
      case Node node -> node.withMeta(newMeta);
      case Service service -> service.withMeta(newMeta);
      case ServiceRevision revision -> revision.withMeta(newMeta);
      case Task task -> task.withMeta(newMeta);
      case Network network -> network.withMeta(newMeta);
      case Secret secret -> secret.withMeta(newMeta);
      case Config config -> config.withMeta(newMeta);
      case Policy policy -> policy.withMeta(newMeta);
      case Stack stack -> stack.withMeta(newMeta);
      case RemovedStack stack -> stack.withMeta(newMeta);
      case Blob blob -> blob.withMeta(newMeta);
      case ApplySet set -> set.withMeta(newMeta);
      case Notification notification -> notification.withMeta(newMeta);
      case Volume volume -> volume.withMeta(newMeta);
      case Token token -> token.withMeta(newMeta);
      case GitSource source -> source.withMeta(newMeta);
      case DecryptionKey key -> key.withMeta(newMeta);
      case Ingress ingress -> ingress.withMeta(newMeta);
      case RouteCertificate certificate -> certificate.withMeta(newMeta);
      case RouteSuspension suspension -> suspension.withMeta(newMeta);
      case AcmeAccount account -> account.withMeta(newMeta);
      case ScheduledBackup backup -> backup.withMeta(newMeta);
      case VolumeCleanup cleanup -> cleanup.withMeta(newMeta);
      case FloatingAddress address -> address.withMeta(newMeta);
      case IdentityProvider provider -> provider.withMeta(newMeta);
    };
  }
}
