package dev.skep.server.ops.stacks;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredCluster;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.server.leader.certificate.UserCertificateCheck;
import dev.skep.server.ops.access.ChangeRequest;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks the dashboard's certificate before a request changes its secrets or its settings. */
public final class DashboardSecretCheck {
  private DashboardSecretCheck() {}

  /** Checks manifests whose secrets have been decrypted. */
  static void check(ChangeRequest change, DesiredObjects objects) {
    DashboardSpec spec =
        objects.all(DesiredCluster.class).stream()
            .flatMap(cluster -> Stream.ofNullable(cluster.dashboard()))
            .findFirst()
            .orElseGet(() -> change.cluster().store().state().settings().effectiveDashboard());
    check(change, spec, objects.secrets());
  }

  /** Checks new content of a secret. */
  static void check(ChangeRequest change, DesiredPayload update) {
    check(
        change, change.cluster().store().state().settings().effectiveDashboard(), List.of(update));
  }

  /**
   * Checks the certificate that the dashboard would have. An unchanged one is not checked, because
   * its expiry must not block other changes. Admission reports all other problems, including that
   * the client is not an administrator.
   *
   * @param updates the request's secrets
   * @throws RejectedException if the certificate cannot be used
   */
  public static void check(ChangeRequest change, DashboardSpec spec, List<DesiredPayload> updates) {
    if (spec.secrets().isEmpty()
        || spec.findProblem().isPresent()
        || !change.principal().access().isAdmin()) {
      return;
    }
    ClusterState state = change.cluster().store().state();
    List<Bytes> stored = contents(change, spec, List.of());
    List<Bytes> desired = contents(change, spec, updates);
    boolean isCurrent = spec.equals(state.settings().effectiveDashboard());
    if (desired.size() < spec.secrets().size() || (isCurrent && desired.equals(stored))) {
      return;
    }
    Instant expiry;
    try {
      expiry = UserCertificateCheck.forDashboard(spec, desired).lifetime().notAfter();
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid(
          e.getMessage()
              + (isCurrent && desired.size() > 1
                  ? "; to replace a certificate and its key together, apply both in one command"
                  : ""));
    }
    if (expiry.isBefore(state.time())) {
      throw Rejection.invalid(
          "the dashboard's certificate in secret %s expired at %s; use a current certificate"
              .formatted(spec.tlsCertificate(), expiry));
    }
  }

  /** Returns the contents of the dashboard's secrets, without those that do not exist. */
  private static List<Bytes> contents(
      ChangeRequest change, DashboardSpec spec, List<DesiredPayload> updates) {
    return spec.secrets().stream()
        .map(name ->
            updates.stream()
                .filter(update -> !update.external() && update.name().equals(name))
                .map(DesiredPayload::content)
                .findFirst()
                .or(() -> change.cluster().readSecret(name)))
        .flatMap(Optional::stream)
        .toList();
  }
}
