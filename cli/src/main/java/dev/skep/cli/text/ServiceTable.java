package dev.skep.cli.text;

import dev.skep.api.model.HealthReason;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.text.TextTable.Column;
import java.util.Comparator;
import java.util.List;

/** Formats services for {@code service ls}. */
public final class ServiceTable {
  /** Number of columns shown unless wide output is requested. */
  private static final int DEFAULT_COLUMN_COUNT = 7;

  private ServiceTable() {}

  /**
   * Builds the table, sorted by name. Services that are being removed are omitted, because their
   * names are already available for reuse.
   */
  public static TextTable of(List<ServiceView> services, boolean wide) {
    List<Column<ServiceView>> columns =
        List.of(
            new Column<>("ID", service -> DockerFormat.id(service.id(), wide)),
            new Column<>("NAME", ServiceView::name),
            new Column<>("MODE", service -> service.mode().replace('-', ' ')),
            new Column<>("REPLICAS", ServiceTable::replicas),
            new Column<>("IMAGE", service -> DockerFormat.image(service.image(), wide)),
            new Column<>("PORTS", service -> PortsFormatter.formatServicePorts(service.ports())),
            new Column<>("HEALTH", service -> HealthFormatter.summary(service.health())),
            new Column<>("REVISION", service -> String.valueOf(service.revision())),
            new Column<>("UPDATED", service -> String.valueOf(service.updatedAt())),
            new Column<>("WAITING ON", ServiceView::waitingOn));
    return TextTable.of(
        HealthFormatter.withMessages(
            wide ? columns : columns.subList(0, DEFAULT_COLUMN_COUNT),
            sorted(services),
            ServiceView::health,
            wide),
        sorted(services));
  }

  /** Sorts services by name and omits those that are being removed. */
  public static List<ServiceView> sorted(List<ServiceView> services) {
    return services.stream()
        .filter(service -> !service.removing())
        .sorted(Comparator.comparing(ServiceView::name, NaturalOrder.ORDER))
        .toList();
  }

  /**
   * Formats the replicas column, for example {@code 0/3 (max 2 per node)} or {@code 0/2 (0/4
   * completed)}.
   */
  static String replicas(ServiceView service) {
    String count = service.running() + "/" + service.desired();
    return switch (service.mode()) {
      case "replicated-job" -> count + completed(service, service.total());
      case ServiceView.TRIGGERED_JOB -> service.running() == 0 ? "idle" : "running";
      case "global-job" -> count + completed(service, service.desired() + service.completed());
      default -> {
        if (service.health().is(HealthReason.COMPLETED)) {
          yield "completed";
        }
        yield service.maxPerNode() == 0
            ? count
            : count + " (max " + service.maxPerNode() + " per node)";
      }
    };
  }

  private static String completed(ServiceView service, long total) {
    return " (" + service.completed() + "/" + total + " completed)";
  }
}
