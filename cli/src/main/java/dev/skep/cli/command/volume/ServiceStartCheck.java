package dev.skep.cli.command.volume;

import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.progress.WaitCheck;
import dev.skep.cli.progress.WaitStatus;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Checks whether the services of a volume run again after a move or a restore. */
final class ServiceStartCheck implements WaitCheck<VolumeView> {
  /**
   * How long a command without a timeout waits for the tasks, which might never be scheduled. It
   * allows for pulling an image.
   */
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

  private final ClientCommand command;
  private final Waiter waiter;
  private final String name;
  private final String action;
  private final String hint;
  private String services = "";
  private @Nullable Instant startedAt;

  /**
   * Creates a check.
   *
   * @param name the volume name
   * @param action the completed action, such as {@code moved}
   * @param hint the advice for a service that fails to start
   */
  ServiceStartCheck(ClientCommand command, Waiter waiter, String name, String action, String hint) {
    this.command = command;
    this.waiter = waiter;
    this.name = name;
    this.action = action;
    this.hint = hint;
  }

  /**
   * Waits for the services and reports their progress. See {@link Waiter#await} for failures.
   *
   * @return the volume once they run
   */
  VolumeView await() {
    VolumeView volume =
        waiter.await(
            Waiter.continuation(
                "The start of the services", "skep volume inspect --pretty " + name),
            this);
    if (!services.isEmpty()) {
      command.println("Started " + services);
    }
    return volume;
  }

  /** Prints the services that are starting, unless they were already printed. */
  void announce(VolumeView volume) {
    if (services.isEmpty() && !volume.startingServices().isEmpty()) {
      services = String.join(", ", volume.startingServices());
      command.println("Starting " + services + " on " + volume.node());
    }
  }

  @Override
  public WaitStatus<VolumeView> poll(Instant now) {
    VolumeView volume =
        command.clusterClient().get(Listing.VOLUMES.path(name) + "?fresh=true", VolumeView.class);
    if (volume.startingServices().isEmpty()) {
      return WaitStatus.done(volume);
    }
    announce(volume);
    if (!volume.startError().isEmpty()) {
      return WaitStatus.failed(
          "the volume was %s, but %s\n%s".formatted(action, volume.startError(), hint));
    }
    if (startedAt == null) {
      startedAt = now;
    }
    String reason =
        "the volume was %1$s, but service %2$s has not started; run 'skep service ps %2$s'"
            .formatted(action, volume.startingServices().getFirst());
    return !waiter.hasTimeout() && now.isAfter(startedAt.plus(START_TIMEOUT))
        ? new WaitStatus.Failed<>(reason, true)
        : WaitStatus.pending(reason);
  }

  @Override
  public void onOutage() {
    startedAt = null;
  }
}
