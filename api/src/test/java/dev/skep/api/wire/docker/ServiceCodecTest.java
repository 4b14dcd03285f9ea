package dev.skep.api.wire.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.BackupHook;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.ImageUpdateSpec;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Specimens;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServiceCodecTest {
  private static Mapping json(String text) {
    return (Mapping) JsonReader.read(text);
  }

  /** Serializes the spec to JSON and parses it again, simulating a round trip through a client. */
  private static Mapping roundTripJson(ServiceSpec spec) {
    return json(JsonWriter.compact(ServiceCodec.write(spec)));
  }

  private static ServiceSpec read(String text) {
    return ServiceCodec.read(json(text), InvalidFieldListener.THROW);
  }

  /**
   * Each component has a distinct value, so the test fails if a component has no JSON key or uses
   * another component's key.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void roundTripsEveryServiceComponent(int number) throws ReflectiveOperationException {
    ServiceSpec any = (ServiceSpec) Specimens.any(ServiceSpec.class, number);
    Placement placement = any.task().placement();
    ServiceSpec spec =
        any.withTask(
                any.task()
                    // Admission sets this field, and clients never see it.
                    .withContainer(any.task().container().withLocalBuild(null).withData(Map.of()))
                    .withPlacement(
                        new Placement(
                            placement.constraints(),
                            placement.spread(),
                            placement.maxReplicasPerNode(),
                            List.of("linux/arm64"))))
            // Swarm's JSON lacks these settings. An update keeps the current ones.
            .withRoutes(List.of())
            .withJob(null)
            .withAutoscale(null)
            .withBackup(null)
            .withStandby(null)
            .withSharesVolumes(false)
            .withReleaseDefaults(null)
            .withRollout(null)
            .withDisruption(null)
            .withStackDependencies(List.of())
            .withImageUpdate(null)
            .withSwarmSyntax(List.of());
    assertThat(ServiceCodec.read(roundTripJson(spec), InvalidFieldListener.THROW)).isEqualTo(spec);
  }

  @Test
  void serviceThatFollowsItsTagRollsBackUnlessTheRequestHasAnotherAction() {
    ServiceSpec current =
        Samples.spec("web", 1).withImageUpdate(ImageUpdateSpec.every(Duration.ofDays(1)));

    assertThat(
            Stream.of(
                "{}",
                "{\"UpdateConfig\": {\"FailureAction\": \"\"}}",
                "{\"UpdateConfig\": {\"FailureAction\": \"pause\"}}"))
        .map(text ->
            ServiceCodec.read(json(text), current, InvalidFieldListener.THROW).update().onFailure())
        .containsExactly(FailureAction.ROLLBACK, FailureAction.ROLLBACK, FailureAction.PAUSE);
  }

  @Test
  void roundTripsMinimalServiceInEveryMode() {
    ServiceSpec plain = Samples.spec("web", 0);
    List<Mode> modes =
        List.of(
            new Mode.Replicated(0),
            new Mode.Global(),
            new Mode.ReplicatedJob(2, 5),
            new Mode.GlobalJob());
    for (Mode mode : modes) {
      ServiceSpec spec = plain.withMode(mode);
      assertThat(ServiceCodec.read(roundTripJson(spec), InvalidFieldListener.THROW))
          .isEqualTo(spec);
    }
  }

  /** Uses a response recorded from Docker Engine 28.5.2 for a stack service. */
  @Test
  void roundTripsRecordedSwarmResponse() throws IOException {
    try (InputStream captured =
        Objects.requireNonNull(
            ServiceCodecTest.class.getResourceAsStream("/swarm/stack-service.json"))) {
      String text = new String(captured.readAllBytes(), StandardCharsets.UTF_8);
      Mapping spec = (Mapping) json(text).at("Spec");
      // The model does not represent Privileges, which contains only default values here.
      String expected =
          JsonWriter.pretty(spec).replaceFirst("(?s) *\"Privileges\": \\{.*?},\n", "");
      assertThat(
              JsonWriter.pretty(
                  ServiceCodec.write(ServiceCodec.read(spec, InvalidFieldListener.THROW))))
          .isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "Env":"A=b"        | Env must be a list, not a string
          "Args":[["a"]]     | Args must be a string, not a list
          "Labels":["a=b"]   | Labels must be an object, not a list
          "Sysctls":{"a":[1]} | Sysctls must be a string, not a list
          "User":{"UID":1}   | User must be a string, not a mapping
          "ReadOnly":"yes"   | ReadOnly must be true or false, not a string
          """)
  void rejectsFieldOfWrongType(String field, String message) {
    assertThatThrownBy(() -> read("{\"TaskTemplate\":{\"ContainerSpec\":{" + field + "}}}"))
        .hasMessage("ContainerSpec." + message);
  }

  @Test
  void omittedFieldsGetSwarmDefaults() {
    ServiceSpec spec = read("{\"Name\":\"web\",\"UpdateConfig\":{\"Order\":\"\"},\"Mode\":null}");
    assertThat(spec.update()).isEqualTo(ServiceSpec.UpdatePolicy.defaults());
    assertThat(spec.mode()).isEqualTo(new Mode.Replicated(1));
    assertThat(JsonWriter.compact(ServiceCodec.write(ServiceCodec.withDefaults(spec))))
        .contains("\"Init\":false,\"StopGracePeriod\":10000000000,\"DNSConfig\":{}");
  }

  /**
   * Checks that skep's extension fields survive an update from a Swarm client, which drops unknown
   * fields.
   */
  @Test
  void updateFromSwarmClientPreservesExtensionFields() throws ReflectiveOperationException {
    ServiceSpec current = (ServiceSpec) Specimens.any(ServiceSpec.class, 1);
    ServiceSpec changed =
        ServiceCodec.read(
            json("{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"web:2\"}}}"),
            current,
            InvalidFieldListener.THROW);
    ContainerSpec container = changed.task().container();
    EngineOptions engine = current.task().container().engine();
    assertThat(container)
        .isEqualTo(
            ContainerSpec.of("web:2")
                .engine(engine.withOomScoreAdj(0))
                .readiness(current.task().container().readiness())
                .postStart(current.task().container().postStart())
                .preStop(current.task().container().preStop())
                .data(current.task().container().data())
                .build());
    assertThat(changed.sharesVolumes()).isEqualTo(current.sharesVolumes());
    assertThat(changed.task().isolation()).isEqualTo(current.task().isolation());
    assertThat(changed.disruption()).isNotNull().isEqualTo(current.disruption());
    assertThat(changed.dependencies()).isEqualTo(current.dependencies());
    assertThat(changed.labels()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '#',
      value = {
        "{`NoNewPrivileges`:true} | no-new-privileges:true",
        "{`Seccomp`:{`Mode`:`unconfined`},`AppArmor`:{`Mode`:`disabled`}} | seccomp=unconfined, apparmor=unconfined",
        "{`Seccomp`:{`Mode`:`custom`,`Profile`:`e30=`}} | seccomp={}",
        "{`SELinuxContext`:{`Disable`:true}} | label=disable",
        "{`SELinuxContext`:{`User`:`u`,`Type`:`t`}} | label=user:u, label=type:t",
      })
  void mapsPrivilegesToEngineSecurityOptions(String privileges, String options) {
    Mapping input = json(privileges.replace('`', '"'));
    ServiceSpec spec = read(withPrivileges(JsonWriter.compact(input)));
    assertThat(String.join(", ", securityOptions(spec))).isEqualTo(options);
    Tree written = roundTripJson(spec).mappingOrEmpty("TaskTemplate").at("ContainerSpec");
    assertThat(written.at("Privileges").fields()).containsAllEntriesOf(input.fields());
  }

  private static String withPrivileges(String privileges) {
    return "{\"TaskTemplate\":{\"ContainerSpec\":{\"Privileges\":" + privileges + "}}}";
  }

  private static List<String> securityOptions(ServiceSpec spec) {
    return spec.task().container().engine().securityOptions();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '#',
      value = {
        // This is what docker stack deploy sends for every service.
        "{`SELinuxContext`:null,`NoNewPrivileges`:false} | writable-cgroups, no-new-privileges, seccomp:unconfined",
        "{`Seccomp`:{`Mode`:`unconfined`},`NoNewPrivileges`:true} | writable-cgroups, no-new-privileges, seccomp:unconfined",
        "{`NoNewPrivileges`:true} | writable-cgroups, no-new-privileges:true",
        "{`Seccomp`:{`Mode`:`default`},`NoNewPrivileges`:false} | writable-cgroups",
      })
  void preservesSecurityOptionsUnknownToSwarmClient(String privileges, String options) {
    ServiceSpec current =
        read("{}")
            .withTask(
                ServiceCodec.DEFAULTS
                    .task()
                    .withContainer(
                        ContainerSpec.of("web:1")
                            .engine(
                                EngineOptions.none()
                                    .withSecurityOptions(
                                        List.of(
                                            "writable-cgroups",
                                            "no-new-privileges",
                                            "seccomp:unconfined")))
                            .build()));
    Mapping roundTripJson = json(withPrivileges(privileges.replace('`', '"')));
    assertThat(
            securityOptions(ServiceCodec.read(roundTripJson, current, InvalidFieldListener.THROW)))
        .isEqualTo(List.of(options.split(", ")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '#',
      value = {
        "{`TaskTemplate`:{`ContainerSpec`:{`Privileges`:{`Seccomp`:{`Mode`:`lax`}}}}} |"
            + " ContainerSpec.Privileges has an invalid Seccomp.Mode",
        "{`Mode`:{`Replicated`:{`Replicas`:-1}}} | Replicated.Replicas must be an integer of at"
            + " least 0, not -1",
        "{`Mode`:{`Replicated`:{`Replicas`:1e999999999}}} | Replicated.Replicas must be an integer",
        "{`EndpointSpec`:{`Ports`:[{`TargetPort`:70000}]}} | Ports.TargetPort must be an integer"
            + " between 0 and 65535",
        "{`EndpointSpec`:{`Mode`:`foo`}} | EndpointSpec.Mode must be one of vip, dnsrr, not 'foo'",
        "{`TaskTemplate`:{`Isolation`:{`lease`:`soon`}}} | TaskTemplate.Isolation ",
        "{`TaskTemplate`:[]} | TaskTemplate must be an object, not a list",
        "{`EndpointSpec`:{`Ports`:80}} | EndpointSpec.Ports must be a list, not an integer",
      })
  void reportsInvalidFieldByName(String text, String problem) {
    assertThatThrownBy(() -> read(text.replace('`', '"'))).hasMessageContaining(problem);
  }

  @Test
  void totalCompletionsDefaultToMaxConcurrent() {
    assertThat(read("{\"Mode\":{\"ReplicatedJob\":{\"MaxConcurrent\":3}}}").mode())
        .isEqualTo(new Mode.ReplicatedJob(3, 3));
    assertThat(read("{\"Mode\":{\"ReplicatedJob\":{}}}").mode())
        .isEqualTo(new Mode.ReplicatedJob(1, 1));
  }

  @Test
  void updateFromSwarmClientPreservesOptionsOfUnchangedPorts() {
    String ports = "{\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80%s},{\"TargetPort\":81}]}}";
    ServiceSpec current = read(ports.formatted(",\"PreserveClientIP\":true"));

    ServiceSpec changed =
        ServiceCodec.read(json(ports.formatted("")), current, InvalidFieldListener.THROW);

    assertThat(changed.endpoint().ports())
        .extracting(ServiceSpec.PublishedPort::preserveClientIp)
        .containsExactly(true, false);
  }

  @Test
  void updateKeepsRoutes() {
    ServiceSpec current = Samples.spec("web", 1).withRoutes(List.of(Route.of("a.test", 80)));

    assertThat(ServiceCodec.read(ServiceCodec.write(current), current, InvalidFieldListener.THROW))
        .isEqualTo(current);
  }

  @Test
  void updateKeepsTheBackupHook() {
    ServiceSpec current =
        Samples.spec("db", 1)
            .withBackup(new BackupHook(List.of(), true, BackupHook.DEFAULT_TIMEOUT));
    assertThat(
            ServiceCodec.read(roundTripJson(current), current, InvalidFieldListener.THROW).backup())
        .isEqualTo(current.backup());
  }

  @Test
  void updateFromSwarmClientNeverWidensALoopbackPort() {
    String spec = "{\"EndpointSpec\":{\"Ports\":[%s]}}";
    String fixed = "{\"TargetPort\":80,\"PublishedPort\":8080%s}";
    String dynamic = "{\"TargetPort\":81%s}";
    String ipv4 = ",\"HostIP\":\"127.0.0.1\"";
    String ipv6 = ",\"HostIP\":\"::1\"";
    String all = String.join(",", fixed, dynamic, fixed, dynamic);
    ServiceSpec current = read(spec.formatted(all.formatted(ipv4, "", ipv6, ipv4)));
    String bare = fixed.formatted("");
    Function<String, List<String>> update =
        ports ->
            ServiceCodec.read(json(spec.formatted(ports)), current, InvalidFieldListener.THROW)
                .endpoint()
                .ports()
                .stream()
                .map(port -> port.hostIp() + " " + port.target())
                .toList();

    assertThat(update.apply(all.formatted("", "", "", "")))
        .containsExactly("127.0.0.1 80", " 81", "::1 80", "127.0.0.1 81");
    assertThat(update.apply(bare)).as("merged entries").containsExactly("127.0.0.1 80", "::1 80");
    assertThat(update.apply(bare.replace(":80,", ":90,")))
        .as("another target")
        .containsExactly("127.0.0.1 90", "::1 90");
    String renumbered = bare.replace("8080", "9090");
    assertThat(update.apply(renumbered))
        .as("another number")
        .containsExactly("127.0.0.1 80", "::1 80");
    assertThat(update.apply(bare + "," + renumbered))
        .as("a new port")
        .containsExactly("127.0.0.1 80", " 80", "::1 80");
  }

  @Test
  void loopbackAddressStaysWithItsModeWhenASwarmClientReordersOrRemovesPorts() {
    String spec = "{\"EndpointSpec\":{\"Ports\":[%s]}}";
    String mesh = "{\"TargetPort\":80}";
    String host = "{\"TargetPort\":80,\"PublishMode\":\"host\"%s}";
    String loopback = host.formatted(",\"HostIP\":\"127.0.0.1\"");
    ServiceSpec current = read(spec.formatted(mesh + "," + loopback));

    for (String others : List.of("", "," + mesh)) {
      Mapping sent = json(spec.formatted(host.formatted("") + others));
      assertThat(ServiceCodec.read(sent, current, InvalidFieldListener.THROW).endpoint())
          .isEqualTo(read(spec.formatted(loopback + others)).endpoint());
    }
  }
}
