package dev.skep.admission.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.store.Store;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.codec.StoreCodec;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that a stack of 10,000 services fits in one transaction and is admitted in linear time.
 * The timeout is far above the actual run time and far below that of a quadratic algorithm.
 */
@Tag("slow")
class ManyServicesTest {
  private static final int SERVICE_COUNT = 10_000;
  private static final int TIMEOUT_SECONDS = 120;
  private static final int FIRST_PORT = 20_000;
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

  /**
   * Returns a stack in which each service publishes its own port, with all port numbers offset by
   * {@code shift}.
   */
  private static DesiredStack largeStack(int shift) {
    List<ServiceSpec> services = new ArrayList<>();
    for (int i = 0; i < SERVICE_COUNT; i++) {
      services.add(
          AdmissionFixture.inStack(
              "shop_s" + i,
              1,
              new PublishedPort(Protocol.TCP, 80, FIRST_PORT + i + shift, PublishMode.INGRESS)));
    }
    return AdmissionFixture.services(services.toArray(ServiceSpec[]::new));
  }

  /** Returns a cluster whose subnets are large enough for all the services. */
  private static AdmissionFixture clusterWithLargeSubnets() {
    Cluster cluster = Samples.cluster();
    Cluster.Spec spec = cluster.spec();
    Cluster.Spec large = spec.withSubnetSize(16);
    return AdmissionFixture.with(new Mutation.Put(cluster.withSpec(large)));
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void createsReappliesAndUpdatesTenThousandServices() {
    AdmissionFixture fixture = clusterWithLargeSubnets();

    AdmittedRequest created = fixture.apply(largeStack(0));
    assertThat(fixture.state().services()).hasSize(SERVICE_COUNT);
    assertThat(created.changes()).hasSize(SERVICE_COUNT + 1);
    assertThat(StoreCodec.encode(new LogEntry(created.transaction(), NOON)).length)
        .isLessThan(Store.MAX_TRANSACTION_BYTES);
    try (InMemoryStore store =
        new InMemoryStore(Samples.id("self"), InstantSource.fixed(NOON), Runnable::run)) {
      store.commit(created.transaction()).toCompletableFuture().join();
      assertThat(store.state().services()).hasSize(SERVICE_COUNT);
    }

    assertThat(fixture.apply(largeStack(0)).changesNothing()).isTrue();

    // Each service takes over the port of the next one, so they must be updated in reverse order.
    AdmittedRequest shifted = fixture.apply(largeStack(1));
    assertThat(shifted.changes())
        .filteredOn(change -> change.action() == ObjectChange.Action.UPDATED)
        .hasSize(SERVICE_COUNT + 1);
    assertThat(fixture.state().ingressPortOwner(Protocol.TCP, FIRST_PORT)).isEmpty();
    assertThat(fixture.state().ingressPortOwner(Protocol.TCP, FIRST_PORT + SERVICE_COUNT))
        .contains(fixture.service("shop_s" + (SERVICE_COUNT - 1)).id());
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void checksSharedHostPortWithoutQuadraticCost() {
    PublishedPort sharedPort = new PublishedPort(Protocol.TCP, 80, 9100, PublishMode.HOST);
    List<ServiceSpec> services = new ArrayList<>();
    for (int i = 0; i < SERVICE_COUNT; i++) {
      services.add(AdmissionFixture.inStack("shop_h" + i, 1, sharedPort));
    }
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(AdmissionFixture.services(services.toArray(ServiceSpec[]::new)));
    assertThat(fixture.state().services()).hasSize(SERVICE_COUNT);
  }
}
