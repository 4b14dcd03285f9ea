package dev.skep.api.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Blob;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Route;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.codec.StoreCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the state machine's rules and index for routes. */
class RouteUniquenessTest {
  private static final Route SHOP = Route.of("shop.test", 80);
  private static final Route API = SHOP.withPath("/api");

  private ClusterState state = ClusterState.EMPTY;
  private int attempts;

  /** Applies a transaction, and returns the reason for its rejection or an empty string. */
  private String apply(List<Mutation> mutations) {
    Transaction transaction = Transaction.of(Samples.id("tx" + attempts++), mutations);
    ApplyResult applied = state.apply(new LogEntry(transaction, Instant.EPOCH));
    state = applied.state();
    return applied.outcome() instanceof TransactionOutcome.Rejected rejected
        ? rejected.reason()
        : "";
  }

  private static ServiceSpec spec(String name, Route... routes) {
    return Samples.spec(name, 1).withRoutes(List.of(routes));
  }

  private String create(String name, Route... routes) {
    return apply(Samples.create(spec(name, routes)));
  }

  private Stream<Mutation> update(String name, Route... routes) {
    Service service = state.serviceByName(name).orElseThrow();
    ServiceRevision next =
        ServiceRevision.of(Samples.id(name + "@2"), service.id(), 2, spec(name, routes));
    return Stream.of(new Mutation.Put(next), new Mutation.Put(service.withRevision(next.id())));
  }

  private List<String> owners() {
    return state.routes().stream().map(it -> it.route().name() + " " + it.serviceName()).toList();
  }

  @Test
  void rejectsRouteThatConflictsWithAnotherService() {
    assertThat(create("web", SHOP)).isEmpty();

    assertThat(create("api", SHOP.withPort(81)))
        .startsWith("route shop.test is already in use by service web");
    assertThat(create("api", API.withTls(Route.Tls.NONE))).contains("same TLS settings");
    assertThat(create("api", API)).isEmpty();
    assertThat(owners()).containsExactly("shop.test web", "shop.test/api api");
  }

  @Test
  void rejectsConflictWithinOneTransaction() {
    List<Mutation> both = new ArrayList<>(Samples.create(spec("a", SHOP)));
    both.addAll(Samples.create(spec("b", SHOP)));

    assertThat(apply(both)).contains("already in use");
    assertThat(state.routedHosts()).isEmpty();
  }

  @Test
  void routeDoesNotConflictWithItsOwnServiceOrAnotherHost() {
    ServiceRoute route = new ServiceRoute(Samples.id("web"), "web", SHOP);
    ServiceRoute other = new ServiceRoute(Samples.id("api"), "api", SHOP.withHost("a.test"));

    assertThat(route.findConflict(Stream.of(route, other))).isEmpty();
  }

  @Test
  void servicesCanSwapRoutesInOneTransaction() {
    create("web", SHOP);
    create("api", API);

    assertThat(apply(update("web", API).toList())).contains("already in use by service api");
    assertThat(apply(Stream.concat(update("web", API), update("api", SHOP)).toList())).isEmpty();
    assertThat(owners()).containsExactly("shop.test api", "shop.test/api web");
  }

  @Test
  void serviceThatIsBeingRemovedReleasesItsRoutes() {
    create("web", SHOP, API);
    apply(List.of(new Mutation.Put(state.serviceByName("web").orElseThrow().markRemoving())));

    assertThat(state.routedHosts()).isEmpty();
    assertThat(create("next", SHOP)).isEmpty();
  }

  @Test
  void restoredSnapshotHasTheSameRoutes() throws IOException {
    create("web", SHOP, API, SHOP.withHost("old.test"));
    apply(update("web", SHOP, API).toList());
    ClusterState original = state;
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    StoreCodec.writeSnapshot(original, out);

    state = StoreCodec.readSnapshot(new ByteArrayInputStream(out.toByteArray()));

    assertThat(state.indexes()).isEqualTo(original.indexes());
    assertThat(state.routedHosts()).containsExactly("shop.test");
    assertThat(create("api", API)).contains("already in use by service web");
  }

  @Test
  void secretOfARouteMustExistAndCannotBeDeleted() {
    PayloadVersion version = new PayloadVersion("d", Samples.id("blob"), 1);
    Secret secret = new Secret(Metadata.of(Samples.id("s"), "s", Map.of()), List.of(version), "");
    Blob blob = new Blob(Metadata.of(version.blob(), "", Map.of()), Samples.encrypted("x"));
    Route route = SHOP.withBasicAuth(Route.secret("s").withObject(secret.id()).withDigest("d"));

    assertThat(create("web", route)).isEqualTo("secret not found: s");
    apply(List.of(new Mutation.Put(blob), new Mutation.Put(secret)));
    assertThat(create("web", route)).isEmpty();
    assertThat(apply(List.of(new Mutation.Delete(Kind.SECRET, secret.id()))))
        .isEqualTo("secret 's' is in use by the following service: web");
    assertThat(ResourceReferences.in(state).of(secret)).hasSize(1);
  }
}
