package dev.skep.api.intent;

import dev.skep.api.Withers;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Ingress;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All objects declared by the manifests of an apply set. They are applied atomically.
 *
 * @param cluster the cluster settings, or null if no manifest declares them
 * @param nodes the nodes, without duplicates
 * @param networks the networks that do not belong to a stack; none of them is external
 * @param secrets the secrets that do not belong to a stack; for an external secret, only the labels
 *     are updated
 * @param configs the configs that do not belong to a stack; for an external config, only the labels
 *     are updated
 * @param policies the policies, which also apply to the stacks in the same request
 * @param notifications the event notifications
 * @param sources the Git sources
 * @param backups the scheduled backups
 * @param ingress the proxy's settings, or null if no manifest declares them
 * @param stacks the stacks, without duplicates
 */
@Withers
public record DesiredObjects(
    @Nullable DesiredCluster cluster,
    List<DesiredNode> nodes,
    List<DesiredNetwork> networks,
    List<DesiredPayload> secrets,
    List<DesiredPayload> configs,
    List<DesiredPolicy> policies,
    List<DesiredNotification> notifications,
    List<DesiredGitSource> sources,
    List<DesiredBackup> backups,
    @Nullable DesiredIngress ingress,
    List<DesiredStack> stacks)
    implements DesiredObjectsBuilder.With {
  public DesiredObjects {
    nodes = List.copyOf(nodes);
    networks = List.copyOf(networks);
    secrets = List.copyOf(secrets);
    configs = List.copyOf(configs);
    policies = List.copyOf(policies);
    notifications = List.copyOf(notifications);
    sources = List.copyOf(sources);
    backups = List.copyOf(backups);
    stacks = List.copyOf(stacks);
  }

  /** Returns the kind and name of each object, with dependencies first. */
  public List<ObjectName> names() {
    return Stream.of(
            Stream.ofNullable(cluster).map(_ -> new ObjectName(Kind.CLUSTER, Cluster.NAME)),
            names(Kind.NODE, nodes, DesiredNode::node),
            names(Kind.NETWORK, networks, DesiredNetwork::name),
            names(Kind.SECRET, secrets, DesiredPayload::name),
            names(Kind.CONFIG, configs, DesiredPayload::name),
            names(Kind.POLICY, policies, DesiredPolicy::name),
            names(Kind.NOTIFICATION, notifications, DesiredNotification::name),
            names(Kind.GITSOURCE, sources, DesiredGitSource::name),
            names(Kind.BACKUP, backups, DesiredBackup::name),
            Stream.ofNullable(ingress).map(_ -> new ObjectName(Kind.INGRESS, Ingress.NAME)),
            names(Kind.STACK, stacks, DesiredStack::name))
        .flatMap(Function.identity())
        .toList();
  }

  private static <T> Stream<ObjectName> names(
      Kind kind, List<T> objects, Function<T, String> name) {
    return objects.stream().map(object -> new ObjectName(kind, name.apply(object)));
  }

  /** Creates an instance that contains only the given stacks. */
  public static DesiredObjects of(DesiredStack... stacks) {
    return new DesiredObjects(
        null,
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        null,
        List.of(stacks));
  }
}
