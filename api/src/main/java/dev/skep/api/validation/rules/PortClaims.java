package dev.skep.api.validation.rules;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Tracks published ports by service and detects conflicts. A routing mesh port is exclusive to one
 * service and also conflicts with host-mode ports. Several services can publish the same host-mode
 * port, because the scheduler places their tasks on different nodes.
 *
 * <p>The cost of checking a service is proportional to its number of ports.
 *
 * @param <K> the type of key that identifies a service
 */
public final class PortClaims<K> {
  /**
   * A port that a service publishes.
   *
   * @param index the port's index in the service's port list
   */
  public record Claim<K>(K service, ServiceSpec spec, int index) {
    /** Returns the claimed port. */
    public PublishedPort port() {
      return spec.endpoint().ports().get(index);
    }

    /** Formats the port for display, for example {@code 80/tcp}. */
    public String format() {
      return PortClaims.format(port());
    }
  }

  /** A conflict between two services that publish the same port. */
  public record Conflict<K>(Claim<K> claim, Claim<K> other) {}

  private final Map<K, List<Claim<K>>> byService = new HashMap<>();
  private final Map<PublishedPort, List<Claim<K>>> byPort = new HashMap<>();

  /**
   * Records a service's published ports. Automatically allocated ports are skipped because they
   * never conflict.
   */
  public void add(K service, ServiceSpec spec) {
    List<PublishedPort> ports = spec.endpoint().ports();
    for (int i = 0; i < ports.size(); i++) {
      if (ports.get(i).published() != 0) {
        Claim<K> claim = new Claim<>(service, spec, i);
        byService.computeIfAbsent(service, _ -> new ArrayList<>()).add(claim);
        byPort
            .computeIfAbsent(portKey(claim.port(), claim.port().mode()), _ -> new ArrayList<>())
            .add(claim);
      }
    }
  }

  static String format(PublishedPort port) {
    return port.published() + "/" + port.protocol().wireName();
  }

  /** Returns a lookup key for the port that ignores its target port. */
  private static PublishedPort portKey(PublishedPort port, PublishMode mode) {
    return new PublishedPort(port.protocol(), 0, port.published(), mode);
  }

  /**
   * Returns the conflicts between a service's ports and those of other services. For each port and
   * publish mode, only the first conflicting service is reported.
   */
  public Stream<Conflict<K>> findConflicts(K service) {
    return byService.getOrDefault(service, List.of()).stream()
        .flatMap(claim ->
            Stream.of(PublishMode.values())
                .filter(mode -> mode == PublishMode.INGRESS || claim.port().mode() != mode)
                .flatMap(mode -> firstConflict(claim, mode)));
  }

  private Stream<Conflict<K>> firstConflict(Claim<K> claim, PublishMode mode) {
    return byPort.getOrDefault(portKey(claim.port(), mode), List.of()).stream()
        .filter(other -> !other.service().equals(claim.service()))
        .limit(1)
        .map(other -> new Conflict<>(claim, other));
  }
}
