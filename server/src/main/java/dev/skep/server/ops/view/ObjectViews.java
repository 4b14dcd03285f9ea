package dev.skep.server.ops.view;

import dev.skep.admission.policy.PolicyReview;
import dev.skep.admission.policy.SchemaValidator;
import dev.skep.api.Id;
import dev.skep.api.access.Tokens;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Config;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Policy;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Stack;
import dev.skep.api.pki.CaPin;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.api.wire.compose.IngressSpecs;
import dev.skep.api.wire.compose.ManifestSpecs;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ApplySetView;
import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.IdentityProviderView;
import dev.skep.api.wire.rest.IngressView;
import dev.skep.api.wire.rest.NetworkView;
import dev.skep.api.wire.rest.NotificationView;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.api.wire.rest.PolicyView;
import dev.skep.api.wire.rest.QuotaView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.controllers.health.NotificationHealth;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.store.ClusterAccess;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds the API views of networks, secrets, configs, apply sets and the cluster. */
public final class ObjectViews {
  private ObjectViews() {}

  /** Returns the views of all objects of a kind, sorted by name. */
  public static <T extends Resource, V> List<V> all(
      ClusterState state, Kind kind, Class<T> type, Function<T, V> view) {
    return state
        .resources(kind)
        .map(type::cast)
        .sorted(Comparator.comparing(resource -> resource.meta().name()))
        .map(view)
        .toList();
  }

  /** Returns the view of an identity provider. */
  public static IdentityProviderView of(ClusterState state, IdentityProvider provider) {
    String hosts =
        state.nodesById().stream()
            .flatMap(node -> Stream.ofNullable(node.manager()))
            .map(manager -> "https://" + manager.apiAddress())
            .collect(Collectors.joining(","));
    String pin = CaPin.of(Pem.certificate(state.cluster().orElseThrow().trust().caCertificate()));
    return new IdentityProviderView(
        provider.id().toString(),
        provider.meta().name(),
        provider.meta().labels(),
        ManifestSpecs.of(provider),
        provider.meta().createdAt(),
        state
            .tokens()
            .filter(it -> it.session() != null && it.session().provider().equals(provider.id()))
            .filter(it -> Tokens.isValid(state, it, state.time()))
            .count(),
        "--host %s --ca-pin %s".formatted(hosts, pin),
        provider.problem());
  }

  /** Returns the name of an object, or its ID if the object no longer exists. */
  static String name(ClusterState state, Kind kind, Id id) {
    return state.resource(kind, id).map(found -> found.meta().name()).orElse(id.toString());
  }

  /**
   * Returns the name of the stack that an object belongs to, or an empty string if there is none.
   */
  public static String stackOf(Resource resource) {
    return Stack.nameIn(resource.meta().labels());
  }

  /**
   * Returns the stored registry logins, sorted by registry, with cluster-wide logins before
   * per-service ones.
   */
  public static List<RegistryView> logins(ClusterState state) {
    Stream<RegistryView> clusterLogins =
        state.cluster().stream()
            .flatMap(cluster -> cluster.logins().stream())
            .map(login -> new RegistryView(login.registry().host(), "", "", login.storedAt()));
    Stream<RegistryView> serviceLogins =
        state
            .activeServices()
            .flatMap(service ->
                service.logins().stream()
                    .map(login ->
                        new RegistryView(
                            login.registry().host(),
                            service.meta().name(),
                            login.scope(),
                            login.storedAt())));
    return Stream.concat(clusterLogins, serviceLogins)
        .sorted(
            Comparator.comparing(RegistryView::registry)
                .thenComparing(RegistryView::service)
                .thenComparing(RegistryView::repository))
        .toList();
  }

  public static NetworkView of(ClusterState state, Network network) {
    Network.Spec spec = network.spec();
    Optional<Network.Status> status = Optional.ofNullable(network.status());
    return new NetworkView(
        network.id().toString(),
        network.meta().name(),
        spec.driver(),
        spec.attachable(),
        spec.internal(),
        spec.ipv6(),
        spec.requestsEncryption() || state.settings().encryptNetworks(),
        spec.options(),
        spec.subnets(),
        network.meta().labels(),
        ManifestSpecs.of(network),
        stackOf(network),
        network.meta().version(),
        network.meta().createdAt(),
        network.meta().updatedAt(),
        status.map(Network.Status::vni).orElse(0),
        status.stream().flatMap(s -> s.subnets().stream()).map(ObjectViews::pool).toList(),
        state.networkUsage(network.meta().name()).allocatedCount(),
        status.map(Network.Status::capacity).orElse(0L),
        status.stream()
            .flatMap(s -> s.loadBalancers().stream())
            .collect(
                Collectors.toMap(
                    balancer -> balancer.node().toString(),
                    balancer -> balancer.address().toString())),
        state.waitMessage(network.id()),
        state.waitReason(network.id()).map(ReasonView::of).orElse(null));
  }

  private static NetworkView.Pool pool(Network.Subnet subnet) {
    String range = subnet.pool() == null ? "" : subnet.pool().toString();
    return new NetworkView.Pool(subnet.range().toString(), subnet.gateway().toString(), range);
  }

  public static PayloadView of(Payload payload, PayloadUsers users) {
    PayloadVersion current = payload.versions().getLast();
    return new PayloadView(
        payload.id().toString(),
        payload.meta().name(),
        payload.meta().labels(),
        payload instanceof Config ? null : ManifestSpecs.of(payload),
        stackOf(payload),
        current.digest(),
        current.sizeBytes(),
        payload.versions().size(),
        users.all(payload),
        users.outdated(payload),
        payload.templateDriver(),
        payload.meta().version(),
        payload.meta().createdAt(),
        payload.meta().updatedAt());
  }

  /** Returns the view of a config, including its content. */
  public static PayloadView.Config of(Config config, PayloadUsers users, ClusterAccess cluster) {
    byte[] content = cluster.decrypt(config.versions().getLast()).toArray();
    String base64 = Base64.getEncoder().encodeToString(content);
    // Invalid UTF-8 is decoded to U+FFFD, which is not a plain character.
    String text = new String(content, StandardCharsets.UTF_8);
    Map<String, Tree> spec = new LinkedHashMap<>(ManifestSpecs.of(config).fields());
    if (text.chars().allMatch(ObjectViews::isPlain)) {
      spec.put("content", Tree.of(text));
    } else {
      spec.put("base64", Tree.of(base64));
    }
    return new PayloadView.Config(of(config, users), base64, Tree.of(spec));
  }

  private static boolean isPlain(int character) {
    return character == '\t'
        || character == '\n'
        || (character >= ' ' && character <= '~')
        || (character >= '\u00A0' && character <= '\uD7FF');
  }

  /** Returns the view of the Ingress, or of the default settings if the cluster has none. */
  public static IngressView ingress(ClusterState state) {
    Optional<Metadata> meta = state.resources(Kind.INGRESS).map(Resource::meta).findFirst();
    return new IngressView(
        meta.map(found -> found.id().toString()).orElse(""),
        Ingress.NAME,
        meta.map(Metadata::labels).orElse(Map.of()),
        IngressSpecs.toTree(state.ingress()));
  }

  /** Returns the view of a notification, including its delivery status. */
  public static NotificationView of(
      ClusterState state, Notification notification, Redaction redaction) {
    return new NotificationView(
        notification.id().toString(),
        notification.meta().name(),
        notification.meta().labels(),
        ManifestSpecs.of(notification.withSpec(redaction.of(notification.spec()))),
        NotificationHealth.deliveryProblem(state, notification),
        notification.heartbeatProblem(),
        notification.meta().version(),
        notification.meta().createdAt(),
        notification.meta().updatedAt());
  }

  /** Returns the view of a policy, including its violations in the given state. */
  public static PolicyView of(ClusterState state, Policy policy, SchemaValidator schemas) {
    return new PolicyView(
        policy.id().toString(),
        policy.meta().name(),
        policy.meta().labels(),
        ManifestSpecs.of(policy),
        PolicyReview.of(state, policy, schemas).stream()
            .limit(PolicyView.MAX_VIOLATIONS)
            .map(violation ->
                new PolicyView.Violation(
                    violation.service(), String.join(".", violation.path()), violation.problem()))
            .toList(),
        policy.meta().version(),
        policy.meta().createdAt(),
        policy.meta().updatedAt());
  }

  /** Returns the cluster's settings, without the use of its limits. */
  public static ClusterView of(Cluster cluster) {
    return view(cluster, null);
  }

  /** Returns the cluster's settings, and the use of its limits. */
  public static ClusterView of(ClusterState state, Cluster cluster) {
    return view(cluster, QuotaViews.ofCluster(state));
  }

  private static ClusterView view(Cluster cluster, @Nullable QuotaView usage) {
    Cluster.Spec spec = cluster.spec();
    return new ClusterView(
        cluster.id().toString(),
        cluster.meta().name(),
        cluster.meta().labels(),
        ManifestSpecs.of(cluster),
        ComposeValues.duration(spec.heartbeatPeriod()),
        spec.missedHeartbeats(),
        spec.taskHistoryLimit(),
        spec.addressPools(),
        spec.subnetSize(),
        spec.dataPathPort(),
        spec.encryptionPort(),
        spec.encryptNetworks(),
        spec.autoRebalance(),
        ComposeValues.duration(spec.effectiveDrainTimeout()),
        cluster.unlockKey() != null,
        ComposeValues.duration(spec.certificateExpiry()),
        cluster.trust().rotation() != null,
        usage,
        cluster.meta().version(),
        cluster.meta().createdAt(),
        cluster.meta().updatedAt());
  }

  public static ApplySetView of(ClusterState state, ApplySet set) {
    return new ApplySetView(
        set.meta().name(),
        set.members().stream().map(member -> member(state, member)).toList(),
        set.meta().createdAt(),
        set.meta().updatedAt());
  }

  private static ApplySetView.Member member(ClusterState state, ApplySet.Member member) {
    String name = name(state, member.kind(), member.object());
    return new ApplySetView.Member(
        member.kind().displayName(), name, member.fields(), member.pendingDeletion());
  }
}
