package dev.skep.server.ops.view;

import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.HealthReason;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.AddressReports.Report;
import dev.skep.api.wire.compose.ManifestSpecs;
import dev.skep.api.wire.rest.FloatingAddressView;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.FloatingAddressHealth;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Builds the API views of floating addresses. An address moves without the managers, so the views
 * omit the nodes' reports unless a leader has confirmed the state.
 *
 * @param hasQuorum whether the leader has confirmed the state
 */
public record FloatingAddressViews(ClusterHealth health, boolean hasQuorum) {

  /** Returns the views of all addresses, sorted by name. */
  public List<FloatingAddressView> all(Redaction redaction) {
    return health.state().floatingAddresses().map(address -> of(address, redaction)).toList();
  }

  /** Returns the view of one address. */
  public FloatingAddressView of(FloatingAddress address, Redaction redaction) {
    AddressReports reports = AddressReports.of(health.state(), address);
    Optional<Report> holder = reports.holder().filter(_ -> hasQuorum);
    HookState hook =
        holder
            .filter(_ -> address.spec().onMove() != null)
            .map(it -> reports.isCurrent(it) ? it.status().hook() : HookState.PENDING)
            .orElse(HookState.NONE);
    return new FloatingAddressView(
        address.id().toString(),
        address.meta().name(),
        address.meta().labels(),
        ManifestSpecs.of(address.withSpec(redaction.of(address.spec()))),
        address.meta().createdAt(),
        address.spec().address(),
        holderName(reports),
        holder.map(it -> it.status().heldSince()).orElse(null),
        hook.name().toLowerCase(Locale.ROOT),
        hasQuorum ? nodes(address) : List.of(),
        hasQuorum ? health.of(address) : unknown(address));
  }

  /** Returns the entries of the cluster's status. */
  public List<StatusView.Address> summaries() {
    return health
        .state()
        .floatingAddresses()
        .map(it ->
            new StatusView.Address(
                it.meta().name(),
                it.spec().address(),
                holderName(AddressReports.of(health.state(), it))))
        .toList();
  }

  private String holderName(AddressReports reports) {
    return reports.holder().filter(_ -> hasQuorum).map(it -> it.node().meta().name()).orElse("");
  }

  private List<FloatingAddressView.Candidate> nodes(FloatingAddress address) {
    return health
        .state()
        .nodes()
        .map(new FloatingAddressHealth(health.state(), address)::on)
        .sorted(Comparator.comparing(FloatingAddressView.Candidate::name))
        .toList();
  }

  private HealthView unknown(FloatingAddress address) {
    return HealthView.degraded(
            HealthReason.NO_QUORUM,
            "the holder is unknown while the cluster has no quorum; the address still fails over",
            health.state().time())
        .withDefaultRemedy(address.kind(), address.meta().name());
  }
}
