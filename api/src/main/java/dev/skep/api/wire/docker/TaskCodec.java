package dev.skep.api.wire.docker;

import dev.skep.api.model.ContainerSpec.LogDriver;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.Preference;
import dev.skep.api.model.TaskSpec.Resources;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Maps a task spec to and from Swarm's {@code TaskSpec} JSON object. */
final class TaskCodec {
  private static final Preference DEFAULT_PREFERENCE =
      new Preference("", Preference.DEFAULT_WEIGHT);
  private static final Affinity DEFAULT_AFFINITY = new Affinity("", "", 0);
  private static final LogDriver DEFAULT_LOG_DRIVER = new LogDriver("", Map.of());
  private static final NetworkAttachment DEFAULT_NETWORK = new NetworkAttachment("", List.of());

  private TaskCodec() {}

  static TaskSpec task(FieldCodec codec, TaskSpec value) {
    SwapSettings currentSwap = SwapSettings.of(value);
    var container =
        ContainerCodec.container(
            codec.always().within("ContainerSpec"), currentSwap.removeFrom(value.container()))
            .toBuilder();
    Resources resources = resources(codec.always().within("Resources"), value.resources());
    long memory = resources.limits().memoryBytes();
    SwapSettings swap = currentSwap.map(codec.always().within("Resources"), memory);
    RestartPolicy restart = restart(codec.always().within("RestartPolicy"), value.restart());
    Placement placement = placement(codec.always().within("Placement"), value.placement());
    List<NetworkAttachment> networks =
        codec.list("Networks", value.networks(), DEFAULT_NETWORK, TaskCodec::network);
    container.log(
        codec.optional("LogDriver", value.container().log(), DEFAULT_LOG_DRIVER, TaskCodec::log));
    long force = codec.always().count("ForceUpdate", value.forceUpdate());
    // Only the container runtime is supported. Plugins cannot run as tasks.
    codec.always().text("Runtime", "container");
    return new TaskSpec(
        swap.addTo(container.build(), memory),
        resources,
        restart,
        placement,
        networks,
        force,
        codec.extension("Isolation", value.isolation(), IsolationPolicy.keep()));
  }

  private static Resources resources(FieldCodec codec, Resources value) {
    return new Resources(
        amount(codec.always().within("Limits"), value.limits()),
        amount(codec.always().within("Reservations"), value.reservations()));
  }

  private static Amount amount(FieldCodec codec, Amount value) {
    return new Amount(
        codec.count("NanoCPUs", value.nanoCpus()),
        codec.count("MemoryBytes", value.memoryBytes()),
        codec.count("Pids", value.pids()),
        generic(codec, value.generic()));
  }

  /** Maps generic resources. Quantities with the same name are summed. */
  static Map<String, Long> generic(FieldCodec codec, Map<String, Long> value) {
    Map<String, Long> amounts = new TreeMap<>();
    codec
        .list(
            "GenericResources",
            List.copyOf(new TreeMap<>(value).entrySet()),
            Map.entry("", 0L),
            TaskCodec::discrete)
        .forEach(amount -> amounts.merge(amount.getKey(), amount.getValue(), Long::sum));
    return amounts;
  }

  private static Map.Entry<String, Long> discrete(FieldCodec codec, Map.Entry<String, Long> value) {
    FieldCodec spec = codec.always().within("DiscreteResourceSpec");
    return Map.entry(
        spec.text("Kind", value.getKey()), spec.count("Value", (long) value.getValue()));
  }

  private static RestartPolicy restart(FieldCodec codec, RestartPolicy value) {
    return new RestartPolicy(
        codec.always().enumValue("Condition", value.condition()),
        codec.always().nanos("Delay", value.delay()),
        codec.always().count("MaxAttempts", value.maxAttempts()),
        codec.nanos("Window", value.window()));
  }

  private static Placement placement(FieldCodec codec, Placement value) {
    return new Placement(
        codec.strings("Constraints", value.constraints()),
        codec.list("Preferences", value.spread(), "", TaskCodec::spread).stream()
            .filter(label -> !label.isEmpty())
            .toList(),
        codec.count("MaxReplicas", value.maxReplicasPerNode()),
        codec.list("Platforms", value.platforms(), "", TaskCodec::platform),
        // Swarm does not have the remaining fields.
        codec.strings("Require", value.require()),
        codec.list("Prefer", value.prefer(), DEFAULT_PREFERENCE, TaskCodec::preference),
        codec.list("With", value.affinity(), DEFAULT_AFFINITY, TaskCodec::affinity),
        codec.list("Apart", value.antiAffinity(), DEFAULT_AFFINITY, TaskCodec::affinity),
        codec.text("Dedicated", value.dedicated()));
  }

  private static Preference preference(FieldCodec codec, Preference value) {
    return new Preference(
        codec.text("Expression", value.expression()), codec.count("Weight", value.weight()));
  }

  private static Affinity affinity(FieldCodec codec, Affinity value) {
    return new Affinity(
        codec.text("Service", value.service()),
        codec.text("Per", value.per()),
        codec.count("Weight", value.weight()));
  }

  private static String spread(FieldCodec codec, String value) {
    return codec.within("Spread").text("SpreadDescriptor", value);
  }

  /** Maps a platform, which the model stores as {@code os/architecture}. */
  private static String platform(FieldCodec codec, String value) {
    int slash = value.indexOf('/');
    String architecture = codec.text("Architecture", slash < 0 ? "" : value.substring(slash + 1));
    String os = codec.text("OS", slash < 0 ? value : value.substring(0, slash));
    return os + "/" + architecture;
  }

  /**
   * Maps a network attachment to and from JSON. The address field is a skep extension, because
   * Swarm tracks the address internally but does not expose it in the API.
   */
  private static NetworkAttachment network(FieldCodec codec, NetworkAttachment value) {
    return new NetworkAttachment(
        codec.always().text("Target", value.network()),
        codec.strings("Aliases", value.aliases()),
        address(codec, value.address()));
  }

  private static @Nullable Ipv4 address(FieldCodec codec, @Nullable Ipv4 value) {
    return codec.has("Address", value)
        ? codec.value(
            "Address",
            value == null ? Ipv4.parse("0.0.0.0") : value,
            address -> Tree.of(address.toString()),
            text ->
                Ipv4.tryParse(text.text())
                    .orElseThrow(() ->
                        new IllegalArgumentException(
                            "must be an IPv4 address such as 10.1.0.5, not '" + text.text() + "'")))
        : value;
  }

  private static LogDriver log(FieldCodec codec, LogDriver value) {
    return new LogDriver(
        codec.text("Name", value.name()), codec.stringMap("Options", value.options()));
  }
}
