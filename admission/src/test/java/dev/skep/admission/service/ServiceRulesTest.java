package dev.skep.admission.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.LogDriver;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ContainerSpecBuilder;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.validation.rules.ServiceRules;
import dev.skep.api.value.Protocol;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests service spec validation, including the error messages that must match Docker Swarm. */
class ServiceRulesTest {
  private static final ServiceSpec VALID_SPEC = AdmissionFixture.inStack("shop_web", 1);
  private static final TaskSpec TASK = VALID_SPEC.task();
  private static final UpdatePolicy POLICY = UpdatePolicy.defaults();

  static Stream<Arguments> invalid() {
    Duration negative = Duration.ofMillis(-1);
    return Stream.of(
        Arguments.of(
            container(ContainerSpec.of(" ").build()),
            "ContainerSpec: image reference must be provided"),
        Arguments.of(
            withLimits(new Amount(999_999, 0, 0, Map.of())),
            "invalid cpu value 0.000999999: Must be at least 0.001"),
        Arguments.of(
            withLimits(new Amount(0, 1 << 20, 0, Map.of())),
            "invalid memory value 1048576: Must be at least 4MiB"),
        Arguments.of(
            withReservations(new Amount(0, (4 << 20) - 1, 0, Map.of())),
            "invalid memory value " + ((4 << 20) - 1) + ": Must be at least 4MiB"),
        Arguments.of(
            withRestartPolicy(negative, Duration.ZERO),
            "TaskSpec: restart-delay cannot be negative"),
        Arguments.of(
            withRestartPolicy(Duration.ZERO, negative),
            "TaskSpec: restart-window cannot be negative"),
        Arguments.of(
            withUpdatePolicies(policy(negative, Duration.ZERO, 0), POLICY),
            "TaskSpec: update-delay cannot be negative"),
        Arguments.of(
            withUpdatePolicies(policy(Duration.ZERO, negative, 0), POLICY),
            "TaskSpec: update-monitor cannot be negative"),
        Arguments.of(
            withUpdatePolicies(policy(Duration.ZERO, Duration.ZERO, 1.5), POLICY),
            "TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1"),
        Arguments.of(
            withUpdatePolicies(POLICY, policy(negative, Duration.ZERO, 0)),
            "TaskSpec: rollback-delay cannot be negative"),
        Arguments.of(
            container(ContainerSpec.of("web").mounts(List.of(mount("/a"), mount("/a"))).build()),
            "ContainerSpec: duplicate mount point: /a"),
        Arguments.of(
            container(
                ContainerSpec.of("web").secrets(List.of(file("a", "t"), file("b", "t"))).build()),
            "secret references 'a' and 'b' have a conflicting target: 't'"),
        Arguments.of(
            container(
                ContainerSpec.of("web").configs(List.of(file("a", "/t"), file("b", "/t"))).build()),
            "config references 'a' and 'b' have a conflicting target: '/t'"),
        Arguments.of(
            withPorts(Endpoint.ResolutionMode.DNSRR, port(80, 8080, PublishMode.INGRESS)),
            "EndpointSpec: port published with ingress mode can't be used with dnsrr mode"),
        Arguments.of(
            withPorts(
                Endpoint.ResolutionMode.VIP,
                port(80, 8080, PublishMode.INGRESS),
                port(81, 8080, PublishMode.INGRESS)),
            "EndpointSpec: duplicate published ports provided"),
        Arguments.of(
            VALID_SPEC.withMode(new Mode.Replicated(-1)),
            "Number of replicas must be non-negative"),
        Arguments.of(
            VALID_SPEC.withMode(new Mode.ReplicatedJob(-1, 1)),
            "Maximum concurrent jobs must not be negative"),
        Arguments.of(
            VALID_SPEC.withMode(new Mode.ReplicatedJob(1, -1)),
            "Total completed jobs must not be negative"),
        Arguments.of(
            VALID_SPEC.withMode(new Mode.ReplicatedJob(0, 1)),
            "service shop_web: a job with a concurrency of 0 never completes; allow at least 1"
                + " concurrent task"),
        Arguments.of(
            VALID_SPEC.withMode(new Mode.ReplicatedJob(1, ServiceRules.MAX_REPLICAS + 1)),
            "service shop_web: 1000001 completions exceed the limit of 1000000"),
        Arguments.of(
            withUpdatePolicies(policy(Duration.ofSeconds(1), Duration.ZERO, 0), POLICY)
                .withMode(new Mode.GlobalJob()),
            "Jobs may not have an update config"));
  }

  @ParameterizedTest(name = "{1}")
  @MethodSource("invalid")
  void rejectsInvalidSpecWithSwarmErrorMessage(ServiceSpec spec, String message) {
    assertThat(AdmissionFixture.empty().applyRejection(AdmissionFixture.services(spec)))
        .isEqualTo(new Rejection.Invalid(message));
  }

  static Stream<Arguments> rejectedByEveryEngine() {
    return Stream.of(
        Arguments.of(
            ContainerSpec.of("web").log(new LogDriver("json-file", Map.of("max_size", "10m"))),
            "log driver json-file has no option 'max_size'; did you mean 'max-size'?"),
        Arguments.of(
            ContainerSpec.of("web")
                .configs(List.of(new FileReference("c", null, "", "t", "www-data", "0", 0444, ""))),
            "c: invalid file owner 'www-data': use a numeric ID, because names can be resolved only"
                + " inside the image; run 'id www-data' in the image to find the ID"),
        Arguments.of(
            ContainerSpec.of("web").capabilitiesAdd(List.of("NET_ADMN")),
            "'NET_ADMN' is not a valid capability; did you mean 'NET_ADMIN'?"),
        Arguments.of(
            ContainerSpec.of("web").env(List.of("=x")),
            "an environment variable has no name: use the format NAME=value"),
        Arguments.of(
            ContainerSpec.of("web").mounts(List.of(mount("/"))),
            "cannot mount at '/', the container's root directory"));
  }

  @ParameterizedTest(name = "{1}")
  @MethodSource("rejectedByEveryEngine")
  void rejectsContainerSettingsThatEveryEngineWouldReject(
      ContainerSpecBuilder container, String message) {
    assertThat(
            AdmissionFixture.empty()
                .applyRejection(AdmissionFixture.services(container(container.build()))))
        .isEqualTo(new Rejection.Invalid(message));
  }

  static Stream<ServiceSpec> valid() {
    return Stream.of(
        VALID_SPEC.withMode(new Mode.Replicated(0)),
        VALID_SPEC.withMode(new Mode.Replicated(ServiceRules.MAX_REPLICAS)),
        VALID_SPEC.withMode(new Mode.Global()),
        VALID_SPEC.withMode(new Mode.ReplicatedJob(3, ServiceRules.MAX_REPLICAS)),
        VALID_SPEC.withMode(new Mode.ReplicatedJob(0, 0)),
        VALID_SPEC.withMode(new Mode.GlobalJob()),
        withLimits(new Amount(10_000_000, 6 << 20, 0, Map.of())),
        withReservations(new Amount(1_000_000, 4 << 20, 0, Map.of())),
        withUpdatePolicies(policy(Duration.ZERO, Duration.ZERO, 1), POLICY),
        withPorts(Endpoint.ResolutionMode.DNSRR, port(80, 8080, PublishMode.HOST)),
        withPorts(
            Endpoint.ResolutionMode.VIP,
            port(80, 0, PublishMode.INGRESS),
            port(81, 0, PublishMode.INGRESS),
            port(80, 8080, PublishMode.INGRESS)));
  }

  @ParameterizedTest
  @MethodSource("valid")
  void acceptsBoundaryValues(ServiceSpec spec) {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(AdmissionFixture.services(spec));
    assertThat(fixture.spec("shop_web")).isEqualTo(spec);
  }

  /**
   * Swarm rejects an update policy for a job but accepts a rollback policy, which has no effect.
   */
  @Test
  void jobAcceptsRollbackPolicyButNotUpdatePolicy() {
    UpdatePolicy other = policy(Duration.ofSeconds(1), Duration.ZERO, 0);
    AdmissionFixture fixture = AdmissionFixture.empty();
    ServiceSpec job = withUpdatePolicies(POLICY, other).withMode(new Mode.GlobalJob());
    fixture.apply(AdmissionFixture.services(job));
    assertThat(fixture.spec("shop_web")).isEqualTo(job);
    assertThat(fixture.applyRejection(AdmissionFixture.services(job.withUpdate(other))))
        .isEqualTo(new Rejection.Invalid("Jobs may not have an update config"));
  }

  @Test
  void rejectsMalformedNameOrConstraint() {
    assertThat(
            AdmissionFixture.empty()
                .applyRejection(AdmissionFixture.services(AdmissionFixture.inStack("shop_", 1))))
        .isInstanceOf(Rejection.Invalid.class);
    TaskSpec.Placement malformed =
        new TaskSpec.Placement(List.of("node.labels.a"), List.of(), 0, List.of());
    ServiceSpec placed =
        VALID_SPEC.withTask(
            new TaskSpec(
                TASK.container(),
                TASK.resources(),
                TASK.restart(),
                malformed,
                List.of(),
                0,
                IsolationPolicy.keep()));
    assertThat(AdmissionFixture.empty().applyRejection(AdmissionFixture.services(placed)))
        .isInstanceOf(Rejection.MalformedConstraint.class);
  }

  private static ServiceSpec container(ContainerSpec container) {
    return AdmissionFixture.withContainer(VALID_SPEC, container);
  }

  private static ServiceSpec withLimits(Amount limits) {
    return withResources(new TaskSpec.Resources(limits, Amount.zero()));
  }

  private static ServiceSpec withReservations(Amount reservations) {
    return withResources(new TaskSpec.Resources(Amount.zero(), reservations));
  }

  private static ServiceSpec withResources(TaskSpec.Resources resources) {
    return VALID_SPEC.withTask(
        new TaskSpec(
            TASK.container(),
            resources,
            TASK.restart(),
            TASK.placement(),
            List.of(),
            0,
            IsolationPolicy.keep()));
  }

  private static ServiceSpec withRestartPolicy(Duration delay, Duration window) {
    RestartPolicy restart = new RestartPolicy(RestartPolicy.Condition.ANY, delay, 0, window);
    return VALID_SPEC.withTask(
        new TaskSpec(
            TASK.container(),
            TASK.resources(),
            restart,
            TASK.placement(),
            List.of(),
            0,
            IsolationPolicy.keep()));
  }

  private static UpdatePolicy policy(Duration delay, Duration monitor, double ratio) {
    return new UpdatePolicy(1, delay, POLICY.onFailure(), monitor, ratio, POLICY.order());
  }

  private static ServiceSpec withUpdatePolicies(UpdatePolicy update, UpdatePolicy rollback) {
    return new ServiceSpec(
        VALID_SPEC.name(),
        VALID_SPEC.labels(),
        TASK,
        VALID_SPEC.mode(),
        update,
        rollback,
        VALID_SPEC.endpoint(),
        List.of());
  }

  private static ServiceSpec withPorts(Endpoint.ResolutionMode mode, PublishedPort... ports) {
    return new ServiceSpec(
        VALID_SPEC.name(),
        VALID_SPEC.labels(),
        TASK,
        VALID_SPEC.mode(),
        POLICY,
        POLICY,
        new Endpoint(mode, List.of(ports)),
        List.of());
  }

  private static PublishedPort port(int target, int published, PublishMode mode) {
    return new PublishedPort(Protocol.TCP, target, published, mode);
  }

  private static Mount mount(String target) {
    return Mount.of(Mount.Type.VOLUME, "v", target, false);
  }

  private static FileReference file(String name, String target) {
    return new FileReference(name, null, "", target, "0", "0", 0444, "");
  }
}
