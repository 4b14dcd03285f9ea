package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Map;

/**
 * A host's resources and software versions, as reported by its agent.
 *
 * @param hostname the hostname reported by the engine or the kernel
 * @param os the operating system, for example {@code linux}
 * @param architecture the CPU architecture, for example {@code x86_64}
 * @param nanoCpus the CPU capacity, in billionths of a CPU
 * @param memoryBytes the total memory, in bytes
 * @param genericResources the quantities of user-defined resources, by name
 * @param engineVersion the container engine's version, or empty if there is no engine
 * @param engineLabels the labels from the engine's configuration
 * @param plugins the engine's plugins, as {@code type/name}
 * @param runtime {@code docker}, or {@code simulated} if the node does not run real containers
 * @param skepVersion the agent's version
 * @param namedResources the names of the generic resources that have names, by kind
 */
public record HostView(
    String hostname,
    String os,
    String architecture,
    long nanoCpus,
    long memoryBytes,
    Map<String, Long> genericResources,
    String engineVersion,
    Map<String, String> engineLabels,
    List<String> plugins,
    String runtime,
    String skepVersion,
    Map<String, List<String>> namedResources) {
  /** Name of the simulated runtime, which does not start real containers. */
  public static final String SIMULATED = "simulated";

  public HostView {
    genericResources = WireDefaults.map(genericResources);
    engineLabels = WireDefaults.map(engineLabels);
    namedResources = WireDefaults.map(namedResources);
    plugins = Immutable.list(plugins);
  }
}
