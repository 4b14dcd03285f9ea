package dev.skep.manifests.flags;

import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.Resources;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.manifests.flags.CsvFields.Field;
import dev.skep.manifests.values.ByteSize;
import dev.skep.manifests.values.Cpus;
import dev.skep.manifests.values.InvalidValueException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Applies service flags to a task spec. Container settings are delegated to {@link ContainerFlags}.
 */
record TaskFlags(FlagValues flags) {
  private static final String SPREAD = "spread";

  TaskSpec applyTo(TaskSpec current) throws InvalidFlagException {
    return current
        .withContainer(new ContainerFlags(flags).applyTo(current.container()))
        .withResources(resources(current.resources()))
        .withRestart(restart(current.restart()))
        .withPlacement(placement(current.placement()))
        .withNetworks(networks(current.networks()))
        .withForceUpdate(current.forceUpdate() + (flags.flag("force", false) ? 1 : 0));
  }

  private Resources resources(Resources current) throws InvalidFlagException {
    Amount limits = current.limits();
    Amount reserved = current.reservations();
    return new Resources(
        new Amount(
            flags.value("limit-cpu", Cpus::parseNanos, limits::nanoCpus),
            flags.value("limit-memory", ByteSize::parse, limits::memoryBytes),
            flags.number("limit-pids", Long.MAX_VALUE, limits.pids()),
            limits.generic()),
        new Amount(
            flags.value("reserve-cpu", Cpus::parseNanos, reserved::nanoCpus),
            flags.value("reserve-memory", ByteSize::parse, reserved::memoryBytes),
            reserved.pids(),
            genericResources(reserved.generic())));
  }

  private Map<String, Long> genericResources(Map<String, Long> current)
      throws InvalidFlagException {
    Map<String, Long> amounts = new TreeMap<>(current);
    flags.texts("generic-resource-rm").forEach(amounts::remove);
    for (String[] pair : flags.added("generic-resource", TaskFlags::resource)) {
      amounts.put(pair[0], Long.parseLong(pair[1]));
    }
    return amounts;
  }

  private static String[] resource(String text) throws InvalidValueException {
    String[] pair = FlagValues.pair(text);
    try {
      FlagValues.parseUnsigned(pair[1], Long.MAX_VALUE);
    } catch (InvalidValueException e) {
      throw new InvalidValueException(
          ("invalid generic-resource request `%s`, Named Generic Resources is not supported for"
                  + " service create or update; use KIND=AMOUNT")
              .formatted(text));
    }
    return pair;
  }

  private RestartPolicy restart(RestartPolicy current) throws InvalidFlagException {
    return new RestartPolicy(
        flags.enumValue(
            "restart-condition",
            RestartPolicy.Condition.class,
            current.condition(),
            "invalid RestartCondition: \"%s\""),
        flags.duration("restart-delay", current.delay()),
        flags.number("restart-max-attempts", current.maxAttempts()),
        flags.duration("restart-window", current.window()));
  }

  private Placement placement(Placement current) throws InvalidFlagException {
    return current
        .withConstraints(flags.applyEdits(current.constraints(), "constraint"))
        .withSpread(
            flags.applyEdits(
                current.spread(), "placement-pref", TaskFlags::spread, label -> label, this::label))
        .withMaxReplicasPerNode(flags.number("replicas-max-per-node", current.maxReplicasPerNode()))
        // The platforms were derived from the old image, so they do not apply to a new one.
        .withPlatforms(flags.has("image") ? List.of() : current.platforms());
  }

  private String label(String preference) {
    return preference.startsWith(SPREAD + "=")
        ? preference.substring(SPREAD.length() + 1)
        : preference;
  }

  private static String spread(String text) throws InvalidValueException {
    String[] pair = text.split("=", 2);
    if (pair.length != 2 || pair[1].isBlank()) {
      throw new InvalidValueException(
          "invalid placement preference: \""
              + text
              + "\" (must be of format \"<strategy>=<arg>\")");
    }
    if (!pair[0].equals(SPREAD)) {
      throw new InvalidValueException(
          "unsupported placement preference " + pair[0] + " (only spread is supported)");
    }
    return pair[1];
  }

  private List<NetworkAttachment> networks(List<NetworkAttachment> current)
      throws InvalidFlagException {
    return flags.applyEdits(
        current, "network", TaskFlags::network, NetworkAttachment::network, name -> name);
  }

  private static NetworkAttachment network(String text) throws InvalidValueException {
    if (!text.contains("=")) {
      return new NetworkAttachment(text, List.of());
    }
    String name = "";
    List<String> aliases = new ArrayList<>();
    for (Field field : CsvFields.of(text)) {
      switch (field.key()) {
        case "name" -> name = field.value();
        case "alias" -> aliases.add(field.value());
        default ->
            throw new InvalidValueException(
                "network option '" + field.key() + "' is not supported");
      }
    }
    if (name.isEmpty()) {
      throw new InvalidValueException("'" + text + "': specify the network as name=NAME");
    }
    return new NetworkAttachment(name, aliases);
  }
}
