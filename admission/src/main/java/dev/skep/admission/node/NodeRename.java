package dev.skep.admission.node;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.validation.rules.NodeExpression;
import dev.skep.api.volume.VolumeBinding;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Renames a node. A name selects tasks, volumes, and manifests, so only an administrator changes
 * it, and a node does not follow the name of its host.
 */
public final class NodeRename {
  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][\\w.-]{0,63}");

  private NodeRename() {}

  /** Returns whether a node can get a name. The limit is that of sethostname(2). */
  public static boolean isValidName(String name) {
    return NAME.matcher(name).matches() && !name.equals("self");
  }

  /** Renames a node and the records of its volumes. Effects on services require force. */
  public static AdmittedRequest admit(
      ClusterState state, Request request, String reference, String name) {
    Node node = ObjectLookup.node(state, reference);
    TransactionBuilder tx = new TransactionBuilder(request, "node rename");
    if (node.meta().name().equals(name)) {
      tx.reportUnchanged(node);
      return tx.build();
    }
    if (!isValidName(name)) {
      throw Rejection.invalid(
          "invalid node name '%s': use a hostname of up to 64 letters, digits, dots, hyphens, and underscores, other than 'self'"
              .formatted(name));
    }
    if (state.featureLevel() < FeatureLevel.NODE_RENAME) {
      throw Rejection.failedPrecondition(
          "renaming a node requires feature level %d; upgrade all nodes, and run 'skep cluster finalize'"
              .formatted(FeatureLevel.NODE_RENAME));
    }
    for (Node other : state.nodesById()) {
      if (!other.id().equals(node.id())
          && (other.meta().name().equalsIgnoreCase(name)
              || other.id().toString().equalsIgnoreCase(name))) {
        throw Rejection.alreadyExists(
            "the name %s already refers to node %s; choose another name, or first rename or remove that node"
                .formatted(name, other.id()));
      }
      // Two concurrent renames must not choose the same name.
      tx.requireUnchanged(other);
    }
    Node renamed = node.withMeta(node.meta().withName(name));
    tx.update(node, renamed);
    state
        .volumes()
        .sorted(Comparator.comparing(Volume::name))
        .forEach(volume -> renameIn(tx, volume, node, name));
    state
        .activeSpecs()
        .flatMap(spec ->
            Stream.concat(
                changedConstraints(spec, node, name)
                    .map(message ->
                        new AdmissionWarning(ChangeRisk.NODE_NAME_IN_USE, message, true)),
                changedMounts(state, spec, node, name)))
        .sorted(Comparator.comparing(AdmissionWarning::message))
        .forEach(tx::warn);
    return tx.event(renamed, EventReason.NODE_UPDATED, "renamed from " + node.meta().name())
        .build();
  }

  /** A volume recognizes a host that has joined again by its name, so the records must follow. */
  private static void renameIn(TransactionBuilder tx, Volume volume, Node node, String name) {
    BiFunction<Id, String, String> rename =
        (holder, recorded) -> {
          if (holder.equals(node.id())) {
            return name;
          }
          if ((recorded.equals(name) || recorded.equals(node.meta().name()))
              && node.description().hasLocalVolume(volume.name())) {
            throw Rejection.failedPrecondition(
                "volume %1$s has a copy on another node named %2$s, which the rename could confuse with this node's copy; first resolve the copies in 'skep describe volume %1$s'"
                    .formatted(volume.name(), recorded));
          }
          return recorded;
        };
    Volume renamed =
        volume
            .withHostname(
                volume.node() == null
                    ? volume.hostname()
                    : rename.apply(volume.node(), volume.hostname()))
            .withStandby(
                volume.standby() == null
                    ? null
                    : volume
                        .standby()
                        .mapCopies(it ->
                            new Standby.Copy(
                                it.node(), rename.apply(it.node(), it.hostname()), it.id())))
            .withDiverged(
                volume.diverged().stream()
                    .map(it ->
                        new DivergedCopy(
                            it.node(),
                            rename.apply(it.node(), it.hostname()),
                            it.generation(),
                            it.capturedAt(),
                            it.failedOverAt()))
                    .toList());
    if (VolumeBinding.of(volume) instanceof VolumeBinding.Outdated(_, VolumeStamp newer)
        && List.of(name, node.meta().name()).contains(newer.hostname())) {
      throw Rejection.failedPrecondition(
          "node %1$s has a newer copy of volume %2$s; first resolve the copies in 'skep describe volume %2$s'"
              .formatted(newer.hostname(), volume.name()));
    }
    if (renamed.equals(volume)) {
      return;
    }
    if (volume.isBusy()) {
      throw Rejection.failedPrecondition(
          "volume %s is %s; rename the node when that has finished"
              .formatted(volume.name(), volume.activity()));
    }
    tx.update(volume, renamed);
  }

  private static Stream<String> changedConstraints(ServiceSpec spec, Node node, String name) {
    TaskSpec.Placement placement = spec.task().placement();
    Predicate<NodeExpression> changes =
        it ->
            it.key().equalsIgnoreCase("node.hostname")
                && it.values().stream().anyMatch(name::equalsIgnoreCase)
                    != it.values().stream().anyMatch(node.meta().name()::equalsIgnoreCase);
    return Stream.concat(
            placement.constraints().stream()
                .filter(text -> NodeExpression.parseConstraint(text).filter(changes).isPresent()),
            Stream.concat(
                    placement.require().stream(),
                    placement.prefer().stream().map(TaskSpec.Preference::expression))
                .filter(text -> NodeExpression.parse(text).filter(changes).isPresent()))
        .map(text ->
            "the rename changes whether the node meets the constraint '%s' of service %s; to keep the placement, first replace it with a constraint on a node label"
                .formatted(text, spec.name()));
  }

  /** Returns whether a mount's volume is named after the node, which has no such volume. */
  private static boolean lacksVolume(Node node, Mount mount) {
    @Nullable VolumeInventory volumes = node.description().volumes();
    return mount.type() == Mount.Type.VOLUME
        && mount.volumeOptions().isEmpty()
        && Placeholder.usesField(mount.source(), ".Node.Hostname")
        && volumes != null
        && !volumes.truncated()
        && Stream.concat(volumes.local().stream(), volumes.nonLocal().stream())
            .noneMatch(it -> it.contains(node.description().hostname()));
  }

  /** Returns the node's volumes that a mount can have created under the node's current name. */
  private static List<String> volumesNamedAfter(Node node, Mount mount) {
    if (mount.type() != Mount.Type.VOLUME
        || !Placeholder.usesField(mount.source(), ".Node.Hostname")) {
      return List.of();
    }
    String pattern =
        Stream.of(mount.source().split("\\{\\{.*?}}", -1))
            .map(Pattern::quote)
            .collect(Collectors.joining(".*"));
    return Stream.ofNullable(node.description().volumes())
        .flatMap(volumes -> volumes.local().stream())
        .filter(it -> it.contains(node.description().hostname()) && it.matches(pattern))
        .sorted()
        .toList();
  }

  private static Stream<AdmissionWarning> changedMounts(
      ClusterState state, ServiceSpec spec, Node node, String name) {
    // A task may have created a volume that the node has not reported yet.
    boolean hasTask =
        state
            .tasksOnNode(node.id())
            .flatMap(task -> state.service(task.service()).stream())
            .anyMatch(service -> service.meta().name().equals(spec.name()));
    return spec.task().container().mounts().stream()
        .filter(mount -> hasTask || !lacksVolume(node, mount))
        .filter(_ -> !node.description().hostname().equals(name))
        .filter(mount ->
            Stream.concat(
                    Stream.of(mount.source(), mount.target()),
                    mount.volumeOptions().values().stream())
                .anyMatch(text -> Placeholder.usesField(text, ".Node.Hostname")))
        .map(mount ->
            new AdmissionWarning(
                ChangeRisk.NODE_NAME_IN_USE,
                "the mount %s of service %s depends on the node's name, so a new task on this node would not find its data; first drain the node, and copy the data to the new name"
                    .formatted(mount.source(), spec.name()),
                true,
                volumesNamedAfter(node, mount)));
  }
}
