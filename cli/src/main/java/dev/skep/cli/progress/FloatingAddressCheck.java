package dev.skep.cli.progress;

import dev.skep.api.model.HealthReason;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.FloatingAddressView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.text.HealthFormatter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Waits until a node holds each floating address of an apply, and its hook has succeeded. The
 * result is the addresses. An address that cannot fail over is not a failure, because it serves
 * clients.
 */
public final class FloatingAddressCheck implements WaitCheck<List<FloatingAddressView>> {
  /** The reasons that rarely end without a user. A degraded holder may be pulling an image. */
  private static final Set<HealthReason> FAILURES =
      Set.of(
          HealthReason.NO_HOLDER,
          HealthReason.MULTIPLE_HOLDERS,
          HealthReason.ADDRESS_CONFLICT,
          HealthReason.HOOK_FAILED,
          HealthReason.RESTORE_UNCONFIRMED);

  /** How long a failure must last. It covers several probes and several attempts of a hook. */
  private static final Duration FAILURE_DELAY = Duration.ofSeconds(20);

  private final DaemonClient daemon;
  private final List<String> declared;
  private final List<String> changedSecrets;
  private @Nullable Instant failingSince;
  private boolean failed;

  /** Creates a check for the addresses that an apply declares, or whose secrets it changes. */
  public FloatingAddressCheck(DaemonClient daemon, ChangeReport report) {
    this.daemon = daemon;
    declared = names(report, Kind.FLOATINGADDRESS, Set.of("created", "updated", "unchanged"));
    changedSecrets = names(report, Kind.SECRET, Set.of("updated"));
  }

  private static List<String> names(ChangeReport report, Kind kind, Set<String> actions) {
    return report.changes().stream()
        .filter(it -> it.kind().equals(kind.displayName()) && actions.contains(it.action()))
        .map(ChangeReport.ObjectChange::name)
        .toList();
  }

  /** Returns whether the wait has ended because of a failure instead of its timeout. */
  public boolean hasFailed() {
    return failed;
  }

  @Override
  public WaitStatus<List<FloatingAddressView>> poll(Instant now) {
    List<FloatingAddressView> addresses = fetch();
    for (String name : declared) {
      if (addresses.stream().noneMatch(it -> it.name().equals(name))) {
        return fail("floating address " + name + " was removed");
      }
    }
    Optional<FloatingAddressView> failing =
        addresses.stream().filter(it -> it.health().isAny(FAILURES)).findFirst();
    if (failing.isEmpty()) {
      failingSince = null;
    } else if (failingSince == null) {
      failingSince = now;
    } else if (!now.isBefore(failingSince.plus(FAILURE_DELAY))) {
      return fail(describe(failing.get()));
    }
    Optional<FloatingAddressView> pending =
        addresses.stream().filter(it -> !FloatingAddressView.isServing(it.health())).findFirst();
    return pending.isEmpty()
        ? WaitStatus.done(addresses)
        : WaitStatus.pending(describe(pending.get()));
  }

  @Override
  public void onOutage() {
    failingSince = null;
  }

  private WaitStatus<List<FloatingAddressView>> fail(String problem) {
    failed = true;
    return WaitStatus.failed("the change was applied, but " + problem);
  }

  private List<FloatingAddressView> fetch() {
    if (declared.isEmpty() && changedSecrets.isEmpty()) {
      return List.of();
    }
    try {
      return daemon.list("/floatingaddresses?fresh=true", FloatingAddressView.class).stream()
          .filter(it ->
              declared.contains(it.name())
                  || changedSecrets.stream()
                      .anyMatch(it.spec().at("onMove").at("secrets").stringMap()::containsValue))
          .toList();
    } catch (DaemonException e) {
      // skep 0.1 does not have the endpoint.
      if (e.hasCode(ErrorResponse.NOT_FOUND)) {
        return List.of();
      }
      throw e;
    }
  }

  private static String describe(FloatingAddressView address) {
    return "floating address " + address.name() + " is " + HealthFormatter.line(address.health());
  }
}
