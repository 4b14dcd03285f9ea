package dev.skep.manifests.flags;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.ReleaseDefaults;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.VolumeSharing;
import dev.skep.manifests.flags.ServiceFlag.Scope;
import dev.skep.manifests.values.InvalidValueException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies the flags of {@code service create} or {@code service update} to a service spec. The
 * result depends only on the flags and the spec, so a manager can reapply the flags if the service
 * was modified concurrently.
 */
public final class ServiceChange {
  private static final List<String> POLICY_FLAG_SUFFIXES =
      List.of("parallelism", "delay", "failure-action", "monitor", "max-failure-ratio", "order");

  private final FlagValues values;

  private ServiceChange(Map<String, List<String>> flags) {
    this.values = new FlagValues(flags);
  }

  /**
   * Creates the spec of a new service.
   *
   * @param image the image reference as the user wrote it
   * @param args the arguments that replace the image's command, or an empty list to keep that
   *     command
   * @param flags the flag values in order, keyed by flag name without dashes
   * @return the service spec; its name is empty if {@code --name} was not specified
   * @throws InvalidFlagException if a flag is invalid or unsupported
   */
  public static ServiceSpec create(String image, List<String> args, Map<String, List<String>> flags)
      throws InvalidFlagException {
    ServiceFlags.requireKnown(Scope.CREATE, flags.keySet());
    ServiceChange change = new ServiceChange(flags);
    ServiceSpec empty =
        new ServiceSpec(
            change.values.text("name", ""),
            Map.of(),
            new TaskSpec(
                ContainerSpec.of(ContainerFlags.image(image)).args(args).build(),
                TaskSpec.Resources.none(),
                TaskSpec.RestartPolicy.defaults(),
                TaskSpec.Placement.unconstrained(),
                List.of(),
                0,
                IsolationPolicy.keep()),
            change.newMode(),
            UpdatePolicy.defaults(),
            UpdatePolicy.defaults(),
            Endpoint.none(),
            List.of());
    return VolumeSharing.request(
        change.applyTo(empty.withReleaseDefaults(empty.isJob() ? null : ReleaseDefaults.ALL)));
  }

  /**
   * Returns the spec of an existing service with the flags applied.
   *
   * @param current the current spec of the service
   * @param flags the flag values in order, keyed by flag name without dashes
   * @throws InvalidFlagException if a flag is invalid or unsupported
   */
  public static ServiceSpec update(ServiceSpec current, Map<String, List<String>> flags)
      throws InvalidFlagException {
    ServiceFlags.requireKnown(Scope.UPDATE, flags.keySet());
    ServiceChange change = new ServiceChange(flags);
    return VolumeSharing.request(
        change.applyTo(current.withMode(change.updatedMode(current.mode()))));
  }

  /**
   * Returns the image whose tag must be resolved to a digest before the flags are applied. Returns
   * empty if there is no new image or if {@code --no-resolve-image} is set.
   *
   * @param image the image of a new service as the user wrote it, or an empty string for an update
   */
  public static Optional<String> imageToResolve(String image, Map<String, List<String>> flags) {
    FlagValues values = new FlagValues(flags);
    try {
      String reference = values.text("image", image);
      return reference.isEmpty() || values.flag("no-resolve-image", false)
          ? Optional.empty()
          : Optional.of(ContainerFlags.image(reference));
    } catch (InvalidFlagException e) {
      // The error is reported later, when the flags are applied.
      return Optional.empty();
    }
  }

  private ServiceSpec applyTo(ServiceSpec spec) throws InvalidFlagException {
    requireSupported();
    rejectUpdateConfigForJobs(spec.mode());
    return spec.withLabels(values.applyEdits(spec.labels(), "label"))
        .withTask(new TaskFlags(values).applyTo(spec.task()))
        .withUpdate(policy("update", spec.update()))
        .withRollback(policy("rollback", spec.rollback()))
        .withReleaseDefaults(stillUnset(spec.releaseDefaults()))
        .withEndpoint(endpoint(spec.endpoint()));
  }

  private @Nullable ReleaseDefaults stillUnset(@Nullable ReleaseDefaults unset) {
    return unset == null
        ? null
        : unset
            .withUpdateOrder(unset.updateOrder() && !values.has("update-order"))
            .withRollbackOrder(unset.rollbackOrder() && !values.has("rollback-order"))
            .withFailureAction(unset.failureAction() && !values.has("update-failure-action"));
  }

  private void requireSupported() throws InvalidFlagException {
    if (values.flag("with-registry-auth", false)) {
      throw InvalidFlagException.unsupported(
          "--with-registry-auth is not a service setting; send the registry credentials with the"
              + " request instead");
    }
    if (!values.text("isolation", "default").equals("default") || values.has("credential-spec")) {
      String flag = values.has("credential-spec") ? "credential-spec" : "isolation";
      throw InvalidFlagException.unsupported(
          "--" + flag + " applies only to Windows containers, which are not supported");
    }
  }

  private void rejectUpdateConfigForJobs(Mode mode) throws InvalidFlagException {
    if (!(mode instanceof Mode.ReplicatedJob || mode instanceof Mode.GlobalJob)) {
      return;
    }
    for (String policy : List.of("update-", "rollback-")) {
      if (values.firstOf(POLICY_FLAG_SUFFIXES.stream().map(policy::concat).toList()).isPresent()) {
        throw InvalidFlagException.invalid(
            "update and rollback configuration is not supported for jobs");
      }
    }
  }

  private Mode newMode() throws InvalidFlagException {
    String mode = values.text("mode", "replicated");
    long replicas = values.number("replicas", Long.MAX_VALUE, 1);
    if (!mode.equals("replicated") && !mode.equals("replicated-job")) {
      rejectReplicaFlags();
    }
    if (values.has("max-concurrent") && !mode.equals("replicated-job")) {
      throw maxConcurrentError();
    }
    return switch (mode) {
      case "replicated" -> new Mode.Replicated(replicas);
      case "global" -> new Mode.Global();
      case "replicated-job" ->
          Mode.ReplicatedJob.fromRequest(
              values.number("max-concurrent", Long.MAX_VALUE, 0), replicas);
      case "global-job" -> new Mode.GlobalJob();
      default ->
          throw InvalidFlagException.invalid(
              "Unknown mode: " + mode + ", only replicated and global supported");
    };
  }

  private void rejectReplicaFlags() throws InvalidFlagException {
    Optional<String> replicaFlag = values.firstOf(List.of("replicas", "replicas-max-per-node"));
    if (replicaFlag.isPresent()) {
      throw InvalidFlagException.invalid(
          replicaFlag.get() + " can only be used with replicated or replicated-job mode");
    }
  }

  private static InvalidFlagException maxConcurrentError() {
    return InvalidFlagException.invalid("max-concurrent can only be used with replicated-job mode");
  }

  private Mode updatedMode(Mode current) throws InvalidFlagException {
    if (values.has("max-concurrent") && !(current instanceof Mode.ReplicatedJob)) {
      throw maxConcurrentError();
    }
    return switch (current) {
      case Mode.Replicated replicated ->
          new Mode.Replicated(values.number("replicas", Long.MAX_VALUE, replicated.replicas()));
      case Mode.ReplicatedJob job ->
          Mode.ReplicatedJob.fromRequest(
              values.number("max-concurrent", Long.MAX_VALUE, job.maxConcurrent()),
              values.number("replicas", Long.MAX_VALUE, job.totalCompletions()));
      case Mode.Global _, Mode.GlobalJob _ -> {
        rejectReplicaFlags();
        yield current;
      }
    };
  }

  private UpdatePolicy policy(String name, UpdatePolicy current) throws InvalidFlagException {
    return new UpdatePolicy(
        values.number(name + "-parallelism", current.parallelism()),
        values.duration(name + "-delay", current.delay()),
        values.enumValue(
            name + "-failure-action",
            UpdatePolicy.FailureAction.class,
            current.onFailure(),
            "unrecognized update failure action %s"),
        values.duration(name + "-monitor", current.monitor()),
        values.value(
            name + "-max-failure-ratio", ServiceChange::ratio, () -> current.maxFailureRatio()),
        values.enumValue(
            name + "-order",
            UpdatePolicy.Order.class,
            current.order(),
            "unrecognized update order %s"));
  }

  /** Parses a ratio. Admission control checks the range later and reports Swarm's error message. */
  private static double ratio(String text) throws InvalidValueException {
    try {
      double ratio = Double.parseDouble(text);
      if (!Double.isNaN(ratio)) {
        return ratio;
      }
    } catch (NumberFormatException e) {
      // The error is reported below.
    }
    throw new InvalidValueException("'" + text + "' is not a number between 0 and 1");
  }

  private Endpoint endpoint(Endpoint current) throws InvalidFlagException {
    return new Endpoint(
        values.enumValue(
            "endpoint-mode",
            Endpoint.ResolutionMode.class,
            current.mode(),
            "invalid endpoint mode: %s; use vip or dnsrr"),
        PortFlag.applyEdits(current.ports(), values));
  }
}
