package dev.skep.api.wire.agent;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonSubTypes.Type;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One line in the flattened representation of a node's networks, which allows changes to be sent as
 * line-based diffs. Each network line is followed by the network's endpoints and then its services.
 * Each service line is followed by the service's tasks.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "line")
@JsonSubTypes({
  @Type(value = Overlay.class, name = "network"),
  @Type(value = Endpoint.class, name = "endpoint"),
  @Type(value = Service.class, name = "service"),
  @Type(value = Backend.class, name = "task")
})
public sealed interface NetworkStateLine permits Overlay, Endpoint, Service, Backend {
  /** Flattens networks into a list of lines. */
  static List<NetworkStateLine> of(List<Overlay> overlays) {
    List<NetworkStateLine> lines = new ArrayList<>();
    for (Overlay overlay : overlays) {
      lines.add(overlay.withEndpoints(List.of()).withServices(List.of()));
      lines.addAll(overlay.endpoints());
      for (Service service : overlay.services()) {
        lines.add(service.withTasks(List.of()));
        lines.addAll(service.tasks());
      }
    }
    return lines;
  }

  /**
   * Rebuilds networks from a list of lines.
   *
   * @throws IllegalArgumentException if the lines are not in a valid order
   */
  static List<Overlay> overlays(List<NetworkStateLine> lines) {
    Assembler reader = new Assembler();
    lines.forEach(reader::read);
    reader.endOverlay();
    return List.copyOf(reader.overlays);
  }

  /** Reassembles networks from their lines. */
  final class Assembler {
    private final List<Overlay> overlays = new ArrayList<>();
    private final List<Endpoint> endpoints = new ArrayList<>();
    private final List<Service> services = new ArrayList<>();
    private final List<Backend> tasks = new ArrayList<>();
    private @Nullable Overlay overlay;
    private @Nullable Service service;

    private Assembler() {}

    private void read(NetworkStateLine line) {
      switch (line) {
        case Overlay next -> {
          endOverlay();
          overlay = next;
        }
        case Endpoint endpoint -> {
          check(overlay != null && service == null, line);
          endpoints.add(endpoint);
        }
        case Service next -> {
          check(overlay != null, line);
          endService();
          service = next;
        }
        case Backend task -> {
          check(service != null, line);
          tasks.add(task);
        }
      }
    }

    private static void check(boolean validPosition, NetworkStateLine line) {
      if (!validPosition) {
        throw new IllegalArgumentException("unexpected line in network state: " + line);
      }
    }

    private void endService() {
      if (service != null) {
        services.add(service.withTasks(tasks));
      }
      service = null;
      tasks.clear();
    }

    private void endOverlay() {
      endService();
      if (overlay != null) {
        overlays.add(overlay.withEndpoints(endpoints).withServices(services));
      }
      overlay = null;
      endpoints.clear();
      services.clear();
    }
  }
}
