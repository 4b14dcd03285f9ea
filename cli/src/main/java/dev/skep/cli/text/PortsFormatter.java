package dev.skep.cli.text;

import dev.skep.api.value.HostIp;
import dev.skep.api.wire.rest.PortView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** Formats published ports as the Docker CLI does. */
public final class PortsFormatter {
  private PortsFormatter() {}

  /**
   * Formats the routing mesh ports of a service. Consecutive ports are merged into ranges, such as
   * {@code *:8000-8001->80-81/tcp}.
   */
  public static String formatServicePorts(List<PortView> ports) {
    List<PortView> sorted =
        ports.stream()
            .filter(port -> port.mode().equals("ingress"))
            .sorted(
                Comparator.comparing(PortView::protocol)
                    .thenComparing(PortView::hostIp)
                    .thenComparingInt(PortView::published))
            .toList();
    List<String> ranges = new ArrayList<>();
    for (int start = 0; start < sorted.size(); ) {
      int end = start;
      while (end + 1 < sorted.size() && isConsecutive(sorted.get(end), sorted.get(end + 1))) {
        end++;
      }
      ranges.add(range(sorted.get(start), sorted.get(end)));
      start = end + 1;
    }
    return String.join(", ", ranges);
  }

  /** Formats the host-mode ports of a task, such as {@code *:8123->80/tcp}. */
  public static String formatTaskPorts(List<PortView> ports) {
    return ports.stream().map(port -> range(port, port)).collect(Collectors.joining(","));
  }

  private static boolean isConsecutive(PortView port, PortView next) {
    return next.protocol().equals(port.protocol())
        && next.hostIp().equals(port.hostIp())
        && next.published() == port.published() + 1
        && next.target() == port.target() + 1;
  }

  private static String range(PortView first, PortView last) {
    return (first.hostIp().isEmpty() ? "*:" : HostIp.prefix(first.hostIp()))
        + numbers(first.published(), last.published())
        + "->"
        + numbers(first.target(), last.target())
        + "/"
        + first.protocol();
  }

  private static String numbers(int first, int last) {
    return first == last ? String.valueOf(first) : first + "-" + last;
  }
}
