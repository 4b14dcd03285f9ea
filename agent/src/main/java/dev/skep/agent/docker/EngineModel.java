package dev.skep.agent.docker;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerConfig;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Info;
import com.github.dockerjava.api.model.LogConfig;
import com.github.dockerjava.api.model.NetworkSettings;
import com.github.dockerjava.api.model.SwarmNode;
import com.github.dockerjava.api.model.VolumeOptions;
import com.github.dockerjava.core.command.CreateContainerCmdImpl;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Adds the Engine API fields that docker-java's model lacks, and configures its JSON mapping. */
@SuppressWarnings("serial") // The model is never written with Java serialization.
final class EngineModel {
  /**
   * Omits empty values from requests, because the engine treats some of them differently from
   * absent ones. For example, an empty entrypoint overrides the image's entrypoint.
   */
  static final ObjectMapper MAPPER =
      new ObjectMapper()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL)
          .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
          .setDefaultPropertyInclusion(
              JsonInclude.Value.construct(Include.NON_EMPTY, Include.ALWAYS))
          .addMixIn(Info.class, SystemInfo.class)
          .addMixIn(ContainerConfig.class, InspectedConfig.class)
          .addMixIn(InspectContainerResponse.class, UnreadFields.class)
          .addMixIn(Container.class, ListedContainer.class)
          .addMixIn(NetworkSettings.class, UnreadFields.class)
          .addMixIn(SwarmNode.class, UnreadFields.class);

  private EngineModel() {}

  /**
   * Response fields that skep does not need and that are left null. docker-java fails to parse the
   * whole response if they contain a capability, bind or link that it does not recognize.
   */
  @JsonIgnoreProperties({"HostConfig", "Mounts", "Networks", "Spec", "Description"})
  private interface UnreadFields {}

  /** The mounts in a container listing have only plain values, so they can always be parsed. */
  @JsonIgnoreProperties("HostConfig")
  private interface ListedContainer {}

  /** The type of every {@link Info} that the mapper reads. */
  @JsonDeserialize(as = SystemInfo.class)
  @JsonIgnoreProperties({"RegistryConfig", "Runtimes"})
  static final class SystemInfo extends Info {
    /** Each entry has one key, {@code DiscreteResourceSpec} or {@code NamedResourceSpec}. */
    @JsonProperty("GenericResources")
    @Nullable List<Map<String, @Nullable GenericResource>> genericResources;

    @JsonProperty("Containerd")
    @Nullable Containerd containerd;

    @JsonProperty("DefaultRuntime")
    @Nullable String defaultRuntime;

    @JsonProperty("LiveRestoreEnabled")
    @Nullable Boolean liveRestore;
  }

  /** A generic resource, whose value is either an amount or the name of a single unit. */
  record GenericResource(
      @JsonProperty("Kind") @Nullable String kind, @JsonProperty("Value") @Nullable Object value) {}

  record Containerd(@JsonProperty("Address") @Nullable String address) {}

  /**
   * The type of every {@link ContainerConfig} that the mapper reads. Exposed ports are skipped,
   * because an image can declare a port range, which docker-java cannot parse.
   */
  @JsonDeserialize(as = InspectedConfig.class)
  @JsonIgnoreProperties("ExposedPorts")
  static final class InspectedConfig extends ContainerConfig {
    @JsonProperty("StopSignal")
    @Nullable String stopSignal;

    @JsonProperty("Shell")
    @Nullable List<String> shell;
  }

  /** The part of an inspected container that {@link UnreadFields} omits from its networks. */
  record InspectedNetworks(@JsonProperty("NetworkSettings") @Nullable Settings settings) {
    record Settings(@JsonProperty("Networks") @Nullable Map<String, InspectedEndpoint> networks) {}
  }

  record InspectedEndpoint(
      @JsonProperty("Aliases") @Nullable List<String> aliases,
      @JsonProperty("IPAddress") @Nullable String address) {}

  /** A create command with any number of endpoints, for {@link DockerEngine#createContainer}. */
  static final class CreateContainer extends CreateContainerCmdImpl {
    final Map<String, EndpointSettings> endpoints = new LinkedHashMap<>();

    /** Replaces the private field of the same name, which holds at most one endpoint. */
    @SuppressWarnings("UnusedVariable") // Read by Jackson.
    @JsonProperty("NetworkingConfig")
    private final Map<String, ?> networkingConfig = Map.of("EndpointsConfig", endpoints);

    /**
     * Returns the entrypoint to send. A single empty string removes the image's entrypoint. It is
     * sent as an empty list, because the engine would otherwise also remove the image's command.
     */
    @JsonProperty("Entrypoint")
    @JsonInclude(Include.NON_NULL)
    @Nullable List<String> entrypointToSend() {
      String[] entrypoint = getEntrypoint();
      if (entrypoint == null || entrypoint.length == 0) {
        return null;
      }
      return entrypoint.length == 1 && entrypoint[0].isEmpty() ? List.of() : List.of(entrypoint);
    }

    CreateContainer(String image) {
      super(
          _ -> {
            throw new IllegalStateException("pass this command to DockerEngine.createContainer");
          },
          null,
          image);
    }
  }

  static final class EndpointSettings extends ContainerNetwork {
    @JsonProperty("DriverOpts")
    final Map<String, String> driverOptions = new HashMap<>();

    @JsonProperty("GwPriority")
    @Nullable Integer gatewayPriority;
  }

  static final class SubpathVolumeOptions extends VolumeOptions {
    @JsonProperty("Subpath")
    final String subpath;

    SubpathVolumeOptions(String subpath) {
      this.subpath = subpath;
    }
  }

  /** A log configuration for any driver. docker-java's enum cannot name a logging plugin. */
  static final class NamedLogConfig extends LogConfig {
    @JsonValue final Fields fields;

    record Fields(
        @JsonProperty("Type") String driver, @JsonProperty("Config") Map<String, String> options) {}

    NamedLogConfig(String driver, Map<String, String> options) {
      this.fields = new Fields(driver, options);
    }
  }

  /** Returns a response field, or an empty value if the engine omitted it. */
  static String orEmpty(@Nullable String value) {
    return value == null ? "" : value;
  }

  static <T> List<T> orEmpty(@Nullable List<T> values) {
    return values == null ? List.of() : values;
  }

  static <T> List<T> orEmpty(T @Nullable [] values) {
    return values == null ? List.of() : Arrays.asList(values);
  }

  static <K, V> Map<K, V> orEmpty(@Nullable Map<K, V> values) {
    return values == null ? Map.of() : values;
  }

  static long orZero(@Nullable Number value) {
    return value == null ? 0 : value.longValue();
  }

  /** Returns a request field, or null to select the engine's default if it is not positive. */
  static @Nullable Long positive(long value) {
    return value > 0 ? value : null;
  }

  static @Nullable Integer positiveInt(long value) {
    return value > 0 ? Math.clamp(value, 1, Integer.MAX_VALUE) : null;
  }
}
