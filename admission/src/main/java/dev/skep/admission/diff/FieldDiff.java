package dev.skep.admission.diff;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Policy;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PayloadVersion;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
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

  /** Returns the fields of a new network. */
  public static List<FieldChange> created(Map<String, String> labels, Network.Spec desired) {
    return ComposeFields.between(
        ComposeFields.empty(), ComposeFields.of(labels, desired), NO_ATTRIBUTION);
  }

  /** Returns the fields of a new secret or config. */
  public static List<FieldChange> created(Map<String, String> labels, PayloadVersion desired) {
    return ComposeFields.between(
        ComposeFields.empty(), ComposeFields.of(labels, desired.digest()), NO_ATTRIBUTION);
  }

  /** Returns the fields of a new policy. */
  public static List<FieldChange> created(Policy desired) {
    return ComposeFields.between(ComposeFields.empty(), ComposeFields.of(desired), NO_ATTRIBUTION);
  }

  /** Returns the fields of a new notification. */
  public static List<FieldChange> created(Notification desired) {
    return ComposeFields.between(ComposeFields.empty(), ComposeFields.of(desired), NO_ATTRIBUTION);
  }

  /** Returns the changed fields of a notification. */
  public static List<FieldChange> changed(Notification before, Notification after) {
    return ComposeFields.between(ComposeFields.of(before), ComposeFields.of(after), NO_ATTRIBUTION);
  }

  /** Returns the changed fields of a policy. */
  public static List<FieldChange> changed(Policy before, Policy after) {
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
    return changes.isEmpty()
        ? List.of(new FieldChange("order", "current order of entries", "order in the file", ""))
        : changes;
  }

  /** Returns the changed fields of a network. */
  public static List<FieldChange> changed(Network before, Network after) {
    return ComposeFields.between(
        ComposeFields.of(before.meta().labels(), before.spec()),
        ComposeFields.of(after.meta().labels(), after.spec()),
        NO_ATTRIBUTION);
  }

  /** Returns the changed fields of a secret or config. */
  public static List<FieldChange> changed(
      Stack.PayloadEntry before, Map<String, String> labels, String digest) {
    return ComposeFields.between(
        ComposeFields.of(before.labels(), before.digest()),
        ComposeFields.of(labels, digest),
        NO_ATTRIBUTION);
  }
}
