package dev.skep.admission.service;

import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.services;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.access.AccessReview;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.api.model.Access;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Protocol;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RouteAdmissionTest {

  private static final Route SHOP = Route.of("shop.example.com", 8000);
  private static final Route BLOG = Route.of("blog.example.com", 8000);
  private static final PublishedPort HTTPS =
      new PublishedPort(Protocol.TCP, 443, 443, PublishedPort.PublishMode.HOST);

  private final AdmissionFixture fixture =
      AdmissionFixture.with(new Mutation.Put(Samples.cluster()));

  private static ServiceSpec routed(String name, Route... routes) {
    return inStack(name, 1).withRoutes(List.of(routes));
  }

  private static Operation createInOtherStack(ServiceSpec spec) {
    return (state, request) ->
        ServiceAdmission.create(
            state, request, spec.withLabels(Map.of(Stack.NAMESPACE_LABEL, "other")));
  }

  private static Operation applyAs(Access access, ServiceSpec spec) {
    Operation apply = AdmissionFixture.applyOperation(services(spec), StagedPayloads.none());
    return (state, request) -> AccessReview.of(state, access, apply.apply(state, request));
  }

  @Test
  void twoStacksCannotClaimTheSameHostAndPath() {
    fixture.request(createInOtherStack(routed("other_web", SHOP)));

    assertThat(fixture.applyRejection(services(routed("shop_web", SHOP))).message())
        .contains("route shop.example.com is already in use by service other_web");
    fixture.apply(services(routed("shop_web", SHOP.withPath("/api"))));
  }

  @Test
  void routesOfOneHostMustAgreeOnTls() {
    fixture.request(createInOtherStack(routed("other_web", SHOP)));
    Route plain = SHOP.withPath("/api").withTls(Route.Tls.NONE);

    assertThat(fixture.applyRejection(services(routed("shop_web", plain))).message())
        .contains("same TLS settings as route shop.example.com of service other_web");
  }

  @Test
  void servicesCanSwapRoutesWithoutReplacingTasks() {
    fixture.apply(services(routed("shop_a", SHOP), routed("shop_b", BLOG)));

    AdmittedRequest swap = fixture.apply(services(routed("shop_a", BLOG), routed("shop_b", SHOP)));

    assertThat(swap.changes()).noneMatch(ObjectChange::rolls);
    assertThat(fixture.state().routes(SHOP.host()).getFirst().serviceName()).isEqualTo("shop_b");
  }

  @Test
  void rollbackCannotTakeBackARouteThatAnotherServiceHasClaimed() {
    fixture.apply(services(routed("shop_web", SHOP)));
    fixture.apply(services(routed("shop_web", BLOG)));
    fixture.request(createInOtherStack(routed("other_web", SHOP)));

    assertThat(
            fixture
                .rejection(
                    (state, request) -> ServiceAdmission.rollback(state, request, "shop_web"))
                .message())
        .contains("already in use by service other_web");
  }

  @Test
  void firstRouteNeedsTheProxyPortsButCanReplaceAnotherProxy() {
    ServiceSpec traefik = inStack("shop_traefik", 1, HTTPS);
    fixture.apply(services(traefik));

    assertThat(fixture.applyRejection(services(traefik, routed("shop_web", SHOP))).message())
        .contains("service shop_traefik publishes port 443", "httpsPort");
    fixture.apply(services(routed("shop_web", SHOP)));
    assertThat(fixture.rejection(createInOtherStack(inStack("other_web", 1, HTTPS))).message())
        .contains("which the proxy needs");
  }

  @Test
  void proxyServiceAcceptsOnlyAForcedUpdate() {
    assertThat(fixture.rejection(createInOtherStack(inStack(ProxyService.NAME, 1))).message())
        .contains("reserved");
    fixture.and(Samples.create(ProxyService.spec(Ingress.Spec.DEFAULTS)));

    assertThat(fixture.rejection(updateProxy(spec -> spec.withLabels(Map.of("a", "b")))).message())
        .contains("kind Ingress");
    assertThat(
            fixture.admits(
                (state, request) -> ServiceAdmission.remove(state, request, ProxyService.NAME)))
        .isFalse();
    assertThat(
            fixture.admits((state, request) ->
                StackAdmission.removeService(state, request, ProxyService.NAME)))
        .isFalse();
    fixture.request(updateProxy(spec -> spec.withTask(spec.task().withForceUpdate(1))));
  }

  @Test
  void warnsIfAProxyCannotLearnOfAChangedRoute() {
    fixture.apply(services(routed("shop_web", SHOP)));
    Node absent = Samples.node("a").withStatus(new Node.Status(Node.State.DISCONNECTED, "", ""));
    fixture.and(Samples.create(ProxyService.spec(Ingress.Spec.DEFAULTS)));
    fixture.and(
        List.of(
            new Mutation.Put(absent),
            new Mutation.Put(Samples.task(ProxyService.NAME, 0).withNode(absent.id()))));
    Route restricted = SHOP.withAllow(List.of("10.0.0.0/8"));

    assertThat(fixture.evaluateApply(services(routed("shop_web", restricted))).warnings())
        .singleElement()
        .asString()
        .contains("node a is not connected");
    assertThat(fixture.evaluateApply(services(routed("shop_web", SHOP))).warnings()).isEmpty();
  }

  private static Operation updateProxy(ServiceEdit edit) {
    return (state, request) -> ServiceAdmission.update(state, request, ProxyService.NAME, edit);
  }

  @Test
  void rejectsMoreRoutesThanTheLimit() {
    Route[] routes =
        IntStream.rangeClosed(0, Route.MAX_PER_CLUSTER)
            .mapToObj(number -> Route.of("site" + number + ".example.com", 80))
            .toArray(Route[]::new);

    assertThat(fixture.applyRejection(services(routed("shop_web", routes))).message())
        .contains("the limit is 2000");
  }

  @Test
  void deployerIsLimitedToItsDomains() {
    Access access = deployer("shop.example.com", "*.shop.example.com");

    assertThat(fixture.rejection(applyAs(access, routed("shop_web", BLOG))).message())
        .contains("host blog.example.com is not one of your domains");
    fixture.request(
        applyAs(access, routed("shop_web", SHOP, SHOP.withHost("eu.shop.example.com"))));
  }

  @Test
  void deployerNeedsTheDomainToShareAnotherStacksHost() {
    fixture.request(createInOtherStack(routed("other_web", SHOP)));
    ServiceSpec api = routed("shop_web", SHOP.withPath("/api"));

    assertThat(fixture.rejection(applyAs(deployer(), api)).message())
        .contains("has routes outside your stacks");
    fixture.request(applyAs(deployer(SHOP.host()), api));
    fixture.request(applyAs(deployer(), api.withMode(new ServiceSpec.Mode.Replicated(2))));
    assertThat(fixture.admits(applyAs(deployer(), routed("shop_web", SHOP.withPath("/login")))))
        .isFalse();
  }

  @Test
  void wildcardNeedsADomainThatCoversAllOfItsNames() {
    ServiceSpec wildcard = routed("shop_web", SHOP.withHost("*.example.com"));

    assertThat(fixture.rejection(applyAs(deployer(), wildcard)).message())
        .contains("host *.example.com is a wildcard");
    for (String domain : List.of("a.example.com", "pr-*.example.com", "*.a.example.com")) {
      assertThat(fixture.rejection(applyAs(deployer(domain), wildcard)).message())
          .contains("host *.example.com is not one of your domains");
    }
    fixture.request(applyAs(deployer("*.example.com"), wildcard));
    fixture.request(applyAs(deployer(), routed("shop_web", SHOP)));
  }

  @Test
  void deployerNeedsTheDomainToTakeAHostFromAnotherStacksWildcard() {
    fixture.request(createInOtherStack(routed("other_web", SHOP.withHost("*.example.com"))));

    assertThat(fixture.rejection(applyAs(deployer(), routed("shop_web", SHOP))).message())
        .contains("host *.example.com has routes outside your stacks", "add shop.example.com");
    fixture.request(applyAs(deployer(), routed("shop_web", SHOP.withHost("a.b.example.com"))));
    fixture.request(applyAs(deployer(SHOP.host()), routed("shop_web", SHOP)));
  }

  @Test
  void clusterCaIssuesNoWildcardThatCoversAManager() {
    Node.Manager manager = new Node.Manager("m1.example.com:2377", "m1.example.com:2378");
    fixture.and(List.of(new Mutation.Put(Samples.node("m1").withManager(manager))));
    Route wildcard = SHOP.withHost("*.example.com");

    assertThat(
            fixture
                .applyRejection(services(routed("shop_web", wildcard.withTls(Route.Tls.INTERNAL))))
                .message())
        .contains("cannot route host *.example.com");
    fixture.apply(services(routed("shop_web", wildcard)));
  }

  private static Access deployer(String... domains) {
    return new Access(Access.Role.DEPLOYER, List.of("shop"), Set.of(), List.of(domains));
  }

  @Test
  void newWildcardNamesTheHostsThatOtherStacksKeep() {
    fixture.request(createInOtherStack(routed("other_web", SHOP)));
    ServiceSpec wildcard = routed("shop_web", BLOG, SHOP.withHost("*.example.com"));

    assertThat(fixture.apply(services(wildcard)).warnings())
        .singleElement()
        .asString()
        .contains("shop.example.com (stack other)")
        .doesNotContain("blog");
    assertThat(fixture.apply(services(wildcard)).warnings()).isEmpty();
  }

  @Test
  void newHostNamesTheWildcardOfAnotherStack() {
    fixture.request(createInOtherStack(routed("other_web", SHOP.withHost("*.example.com"))));

    assertThat(fixture.apply(services(routed("shop_web", SHOP))).warnings())
        .singleElement()
        .asString()
        .contains("from the route *.example.com of stack other");
  }

  @Test
  void deployerCannotSuspendOrResumeAHostThatAnotherStackShares() {
    fixture.and(List.of(new Mutation.RaiseFeatureLevel(2)));
    fixture.apply(services(routed("shop_web", SHOP)));
    fixture.request(suspend(List.of()));
    fixture.request(createInOtherStack(routed("other_web", SHOP.withPath("/api"))));
    Operation resume =
        (state, request) ->
            AccessReview.of(
                state, deployer(), SuspensionAdmission.resume(state, request, SHOP.host()));

    assertThat(fixture.rejection(suspend(List.of("10.0.0.1"))).message()).contains("stack other");
    assertThat(fixture.rejection(resume).message()).contains("stack other");
  }

  @Test
  void deployerOwnsItsSuspensionOfAHostWithRoutesInTwoStacks() {
    fixture.and(List.of(new Mutation.RaiseFeatureLevel(2)));
    fixture.apply(services(routed("shop_web", SHOP)));
    fixture.request(createInOtherStack(routed("other_web", SHOP.withPath("/api"))));
    Access both = Access.deployer(List.of("shop", "other"));

    fixture.request((state, request) ->
        SuspensionAdmission.suspend(state, request, both, SHOP.host(), List.of()));

    assertThat(fixture.state().suspensions())
        .singleElement()
        .matches(it -> both.manages(Stack.nameIn(it.meta().labels())));
  }

  private static Operation suspend(List<String> allow) {
    return (state, request) ->
        AccessReview.of(
            state,
            deployer(),
            SuspensionAdmission.suspend(state, request, deployer(), SHOP.host(), allow));
  }
}
