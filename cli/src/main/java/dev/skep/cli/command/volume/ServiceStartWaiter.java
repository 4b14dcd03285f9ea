package dev.skep.cli.command.volume;

import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.StatusPoller;
import dev.skep.cli.command.list.Listing;
import java.time.Duration;
import java.time.Instant;

/** Waits until the services of a volume run again after a move or a restore. */
record ServiceStartWaiter(Invocation invocation, StatusPoller poller) {
  /** Maximum time to wait for the tasks. It allows for pulling an image. */
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

  /**
   * Waits for the services and reports their progress.
   *
   * @param action the completed action, such as {@code moved}
   * @param hint the advice for a service that fails to start
   */
  void await(VolumeView initial, String action, String hint) throws InterruptedException {
    Instant deadline = invocation.clock().instant().plus(START_TIMEOUT);
    String services = String.join(", ", initial.startingServices());
    if (services.isEmpty()) {
      return;
    }
    invocation.out().println("Starting " + services + " on " + initial.node());
    VolumeView volume = initial;
    while (!volume.startingServices().isEmpty()) {
      if (!volume.startError().isEmpty()) {
        throw CliException.failed(
            "the volume was %s, but %s\n%s".formatted(action, volume.startError(), hint));
      }
      if (invocation.clock().instant().isAfter(deadline)) {
        String service = volume.startingServices().getFirst();
        throw CliException.failed(
            "the volume was %s, but service %s has not started; run 'skep service ps %s'"
                .formatted(action, service, service));
      }
      volume = poller.next(Listing.VOLUMES.path(volume.name()), VolumeView.class);
    }
    invocation.out().println("Started " + services);
  }
}
