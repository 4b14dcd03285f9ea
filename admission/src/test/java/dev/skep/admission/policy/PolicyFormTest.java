package dev.skep.admission.policy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PolicyFormTest {
  private static final ServiceSpec WEB = Samples.spec("web", 1).withLabels(Map.of("path", "/etc"));

  private static Tree form(String literal, UnaryOperator<ContainerSpec> change) {
    ServiceSpec spec = WEB.withTask(WEB.task().withContainer(change.apply(WEB.task().container())));
    return PolicyForm.of(spec, "{\"const\":\"" + literal + "\"}");
  }

  @Test
  void jobHasReplicas() {
    Tree job = PolicyForm.of(WEB.withMode(new ServiceSpec.Mode.ReplicatedJob(5, 50)), "{}");
    assertThat(job.at("deploy").at("replicas").number()).isEqualTo(50);
  }

  @Test
  void cpuQuotaIsACpuLimit() {
    Tree form =
        form(
            "",
            it ->
                it.withEngine(it.engine().withTuning(it.engine().tuning().withCpuQuota(250_000))));
    assertThat(form.at("deploy").at("resources").at("limits").at("cpus").text()).isEqualTo("2.5");
  }

  @ParameterizedTest
  @CsvSource({
    "/etc/, '', /etc",
    "/srv/../etc, '', /etc",
    "{{.Service.Labels.path}}, '', /etc",
    "/srv/{{.Task.Slot}}, '', /srv/{{.Task.Slot}}",
    "/run/app.sock, /var/run/app.sock, /var/run/app.sock",
    "/var/run//app.sock, /run/app.sock, /run/app.sock",
  })
  void resolvesTheSourceOfABindMount(String source, String literal, String expected) {
    Tree form =
        form(literal, it -> it.withMounts(List.of(Mount.of(Mount.Type.BIND, source, "/a", false))));
    assertThat(form.at("volumes").items().getFirst().at("source").text()).isEqualTo(expected);
  }

  @Test
  void volumeThatBindsAHostPathIsABindMount() {
    Mount mount =
        Mount.of(Mount.Type.VOLUME, "data", "/a", false)
            .withVolumeOptions(Map.of("type", "none", "o", "ro,bind", "device", "/srv"));
    assertThat(
            form("", it -> it.withMounts(List.of(mount)))
                .at("volumes")
                .items()
                .getFirst()
                .stringMap())
        .containsEntry("type", "bind")
        .containsEntry("source", "/srv");
  }

  @ParameterizedTest
  @CsvSource({
    "docker.io/library/nginx, '', nginx:latest",
    "nginx:1, ^docker.io/, docker.io/library/nginx:1",
    "nginx:latest, nginx, nginx",
    "Registry.example/app:1, '', registry.example/app:1",
  })
  void imageHasOneSpelling(String image, String literal, String expected) {
    assertThat(form(literal, it -> it.withImage(image)).at("image").text()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "0, root, root",
    "root:0, '', 0",
    "00, 0:0, 0:0",
    ":0, root, root",
    ":1000, root, root",
    "0:1, root, root",
    "root:1000, '', 0",
    "1000:0, '', 1000:0",
    "1000:1000, '', 1000:1000"
  })
  void userHasOneSpelling(String user, String literal, String expected) {
    assertThat(form(literal, it -> it.withUser(user)).at("user").text()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "apparmor=a, apparmor:a",
    "apparmor:a, apparmor=a",
    "no-new-privileges, no-new-privileges:true"
  })
  void securityOptionHasTheSpellingOfThePolicy(String option, String literal) {
    Tree form =
        form(literal, it -> it.withEngine(it.engine().withSecurityOptions(List.of(option))));
    assertThat(form.at("security_opt").strings()).containsExactly(literal);
  }

  @Test
  void allIncludesEachCapability() {
    assertThat(form("", it -> it.withCapabilitiesAdd(List.of("all"))).at("cap_add").strings())
        .contains("ALL", "NET_ADMIN");
  }

  @Test
  void unlimitedExceedsEveryMaximum() {
    Tree form = form("", it -> it.withUlimits(List.of(new ContainerSpec.Ulimit("nofile", 1, -1))));
    assertThat(form.at("ulimits").at("nofile").at("hard").number()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void constraintIgnoresSpacesAndCase() {
    ServiceSpec spec = SpecModifier.applyAll(WEB, SpecModifier.constraints("Node.Role==Manager"));
    assertThat(PolicyForm.of(spec, "{}").at("deploy").at("placement").at("constraints").strings())
        .containsExactly("node.role == manager");
  }

  @Test
  void requireCountsAsConstraints() {
    ServiceSpec spec =
        SpecModifier.applyAll(
            WEB,
            SpecModifier.placement(
                WEB.task()
                    .placement()
                    .withRequire(
                        List.of(
                            "Node.Role in (Manager)",
                            "node.labels.A notin (b,c)",
                            "! node.labels.d"))));

    assertThat(PolicyForm.of(spec, "{}").at("deploy").at("placement").at("constraints").strings())
        .containsExactly(
            "node.role == manager", "node.labels.A != b", "node.labels.A != c", "!node.labels.d");
  }
}
