package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.FullDisk;
import dev.skep.server.e2e.chaos.Event.Status;
import java.util.List;

/** If a node's disk has been full for 30 seconds, the status is not healthy. */
final class FullDiskIsReportedCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    return history.all(FullDisk.class).stream()
        .flatMap(disk ->
            history.all(Status.class).stream()
                .filter(Status::healthy)
                .filter(status ->
                    !status.start().isBefore(disk.start().plus(HealthyPeriod.DETECTION_TIME)))
                .filter(status -> status.end().isBefore(disk.end()))
                .limit(1)
                .map(status ->
                    new Violation(
                        status.start(),
                        "the status on %s was healthy although the disk of %s had been full since %s"
                            .formatted(status.node(), disk.node(), Timeline.time(disk.start())))))
        .toList();
  }
}
