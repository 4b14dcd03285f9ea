package dev.skep.api.wire.docker;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.PortView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.ServiceView.VirtualAddress;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Builds the response of the Docker API's {@code services/ID} endpoint, which contains a service's
 * spec and status.
 */
public final class ServiceResponse {
  private static final VirtualAddress EMPTY_ADDRESS = new VirtualAddress("", "", "");
  private static final ServiceView.Update NO_UPDATE =
      new ServiceView.Update("", Instant.EPOCH, null, "", null);

  private ServiceResponse() {}

  /**
   * Returns the response body for a service.
   *
   * @param service the service's status
   * @param spec the current spec
   * @param previous the spec that a rollback would restore, or null if there is none
   * @param addresses the service's virtual IP addresses; see {@link ServiceView.Detail}
   */
  public static Mapping of(
      ServiceView service,
      ServiceSpec spec,
      @Nullable ServiceSpec previous,
      List<VirtualAddress> addresses) {
    FieldWriter writer = new FieldWriter();
    FieldCodec out = writer.always();
    out.text("ID", service.id());
    out.within("Version").always().count("Index", service.version());
    out.instant("CreatedAt", service.createdAt());
    out.instant("UpdatedAt", service.updatedAt());
    ServiceCodec.spec(out.within("Spec"), spec);
    out.optional("PreviousSpec", previous, spec, ServiceCodec::spec);
    FieldCodec endpoint = out.within("Endpoint");
    endpointSpec(endpoint.always().within("Spec"), spec.endpoint(), !addresses.isEmpty());
    ServiceCodec.ports(endpoint, service.ports().stream().map(ServiceResponse::port).toList());
    endpoint.list("VirtualIPs", addresses, EMPTY_ADDRESS, ServiceResponse::address);
    out.optional("UpdateStatus", service.update(), NO_UPDATE, ServiceResponse::update);
    // This field is a skep extension. Swarm does not report wait reasons.
    writer.text("WaitingOn", service.waitingOn());
    return writer.build();
  }

  /**
   * Writes the copy of the endpoint spec in a service's endpoint status. Swarm includes it only if
   * addresses or ports were allocated.
   */
  private static void endpointSpec(FieldCodec out, Endpoint endpoint, boolean hasAddresses) {
    if (hasAddresses || !endpoint.ports().isEmpty()) {
      ServiceCodec.endpoint(out, endpoint);
    } else {
      out.has("Mode", null);
      out.has("Ports", null);
    }
  }

  /** Extracts the service spec from a response. */
  public static ServiceSpec spec(ServiceView.Detail detail) {
    return spec(detail.swarm().at("Spec"));
  }

  private static ServiceSpec spec(Tree tree) {
    return ServiceCodec.read(
        tree instanceof Mapping spec ? spec : Mapping.empty(tree.position()),
        InvalidFieldListener.IGNORE);
  }

  /**
   * Returns the response including the fields that are omitted from its JSON, so that format
   * templates can access them.
   */
  public static Mapping withOmittedFields(ServiceView.Detail detail) {
    Tree previous = detail.swarm().at("PreviousSpec");
    return of(
        detail.service(),
        spec(detail),
        previous.isPresent() ? spec(previous) : null,
        detail.addresses());
  }

  private static PublishedPort port(PortView port) {
    return new PublishedPort(
        Protocol.valueOf(port.protocol().toUpperCase(Locale.ROOT)),
        port.target(),
        port.published(),
        PublishMode.valueOf(port.mode().toUpperCase(Locale.ROOT)),
        port.preserveClientIp(),
        port.hostIp());
  }

  private static VirtualAddress address(FieldCodec out, VirtualAddress value) {
    out.text("NetworkID", value.networkId());
    out.text("Addr", value.address());
    return value;
  }

  private static ServiceView.Update update(FieldCodec out, ServiceView.Update value) {
    out.text("State", value.state());
    out.instant("StartedAt", value.startedAt());
    if (value.completedAt() != null) {
      out.instant("CompletedAt", value.completedAt());
    }
    out.text("Message", value.message());
    return value;
  }
}
