package dev.skep.admission.diff;

import dev.skep.api.Id;
import dev.skep.api.model.ReleaseDefaults;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeSharing;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Computes the field-level differences between the current and desired versions of an object. */
public final class FieldDiff {
  private static final UnaryOperator<String> NO_ATTRIBUTION = path -> "";

  private FieldDiff() {}

  /** Returns the fields of a new service that differ from the defaults. */
  public static List<FieldChange> created(ServiceSpec desired) {
    return ComposeFields.between(
        ComposeFields.defaults(), ComposeFields.of(desired), NO_ATTRIBUTION);
  }

  /** Returns the fields of a new object that has its own manifest. */
  public static List<FieldChange> created(Resource desired) {
    return ComposeFields.between(Map.of(), ComposeFields.of(desired), NO_ATTRIBUTION);
  }

  /** Returns the changed fields of an object that has its own manifest. */
  public static List<FieldChange> changed(Resource before, Resource after) {
    return ComposeFields.between(ComposeFields.of(before), ComposeFields.of(after), NO_ATTRIBUTION);
  }

  /**
   * Returns the changed fields of a service. This is a three-way comparison of the live spec, the
   * desired spec and the last applied spec. If a field was modified after the last apply, its
   * change names the operation that modified it.
   *
   * @param applied the service revision created by the last apply, or null if the service was never
   *     applied
   */
  public static List<FieldChange> changed(
      ClusterState state, Service service, ServiceSpec desired, @Nullable Id applied) {
    ServiceSpec live = state.spec(service.id()).orElseThrow();
    if (live.equals(desired)) {
      return List.of();
    }
    List<FieldChange> changes =
        ComposeFields.between(
            ComposeFields.of(live),
            ComposeFields.of(desired),
            Drift.of(state, service, applied)::setBy);
    if (!changes.isEmpty()) {
      return changes;
    }
    return List.of(
        Objects.equals(live.releaseDefaults(), desired.releaseDefaults())
            ? new FieldChange("order", "current order of entries", "order in the file", "")
            : new FieldChange("unset keys", describeUnset(live), describeUnset(desired), ""));
  }

  private static String describeUnset(ServiceSpec spec) {
    ReleaseDefaults unset = spec.defaulted();
    return Stream.of(
            unset.updateOrder() ? "update_config.order" : "",
            unset.failureAction() ? "update_config.failure_action" : "",
            unset.rollbackOrder() ? "rollback_config.order" : "",
            unset.errorRate() ? "x-skep.rollout" : "")
        .filter(key -> !key.isEmpty())
        .collect(Collectors.joining(", "));
  }

  /**
   * Returns the paths of the fields that have changed since the service revision {@code applied}.
   * Changes that an apply would keep, which are autoscaling and forced updates, do not count.
   */
  public static List<String> drifted(ClusterState state, Service service, Id applied) {
    ServiceSpec live = state.spec(service.id()).orElseThrow();
    return state.serviceRevision(applied).stream()
        .map(revision -> revision.spec().keepAutoscaledReplicas(live))
        .map(spec -> VolumeSharing.inherit(live, spec))
        .map(spec -> spec.withTask(spec.task().withForceUpdate(live.task().forceUpdate())))
        .flatMap(spec -> changed(state, service, spec, null).stream())
        .map(FieldChange::path)
        .toList();
  }

  /**
   * Returns a function that gives the cause of a field's current value, or empty if the field has
   * not changed since the service revision {@code applied}.
   */
  public static Function<String, Optional<ServiceRevision.Cause>> causes(
      ClusterState state, Service service, @Nullable Id applied) {
    Drift drift = Drift.of(state, service, applied);
    return path -> drift.setter(path).map(ServiceRevision::cause);
  }
}
