package dev.skep.server.access;

import static dev.skep.server.access.AccessFixture.files;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Access;
import dev.skep.api.model.Quota;
import dev.skep.api.value.Kind;
import dev.skep.server.access.AccessFixture.Response;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tries each way for a deployer to fill the cluster state or a shared pool. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class QuotasTest {
  private static final String CREATE = "POST /v1.41/services/create";

  private AccessFixture cluster;

  @BeforeAll
  void start(@TempDir Path directory) {
    cluster = new AccessFixture(directory);
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  private static Access deployer(String stack, Quota quota) {
    return new Access(
        Access.Role.DEPLOYER, List.of(stack, stack + "-*"), Set.of(), List.of(), quota);
  }

  private static String spec(String stack, String name, int replicas, int padding) {
    return """
    {"Name":"%1$s_%2$s","Labels":{"com.docker.stack.namespace":"%1$s"},
    "Mode":{"Replicated":{"Replicas":%3$s}},"TaskTemplate":{"Networks":[{"Target":"none"}],
    "ContainerSpec":{"Image":"a:1","Env":["A=%4$s"]}}}\
    """
        .formatted(stack, name, replicas, "x".repeat(padding));
  }

  private static String compose(String service) {
    return "services: {web: {image: 'a:1', " + service + "}}\n";
  }

  private Response apply(Access as, String stack, String compose) {
    return cluster.send(as, "POST /skep/v1/stacks/" + stack, files(compose, false));
  }

  private List<Response> createInParallel(Access as, IntFunction<String> spec) {
    cluster.require(as, "GET /skep/v1/whoami", "");
    List<CompletableFuture<Response>> responses =
        IntStream.range(0, 12)
            .mapToObj(i ->
                CompletableFuture.supplyAsync(
                    () -> cluster.send(as, CREATE, spec.apply(i)), Thread::startVirtualThread))
            .toList();
    return responses.stream().map(CompletableFuture::join).toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          network_mode: none, deploy: {replicas: 1000000} | up to 1000000 tasks, and the quota is 5000
          network_mode: none, deploy: {mode: replicated-job, replicas: 6000} | up to 6000 tasks
          deploy: {resources: {limits: {cpus: '1'}}}, x-skep: {autoscale: {min: 1, max: 6000, cpu: 50%}} | up to 6000 tasks
          deploy: {replicas: 3, resources: {reservations: {cpus: '1'}}} | reserve 3 CPUs, and the quota is 2
          deploy: {replicas: 3, resources: {reservations: {memory: 1g}}} | reserve 3GiB of memory, and the quota is 2GiB
          deploy: {replicas: 4, resources: {reservations: {memory: 4096p}}} | of memory, and the quota is 2GiB
          deploy: {replicas: 100, restart_policy: {max_attempts: 1000}} | of stored data, and the quota is 32MiB
          ports: ['8111:80'], deploy: {replicas: 244} | 246 addresses of the ingress network
          x-skep: {routes: ['a.test:80']}, deploy: {replicas: 120, update_config: {order: start-first, parallelism: 0}} | 240 addresses of the ingress network
          ports: ['30000-32500:30000-32500'] | 2501 ports of the range
          """)
  void requestOverALimitNamesItAndChangesNothing(String service, String message) {
    Access access = deployer("over", new Quota(0, 2_000_000_000L, 2L << 30, 0));

    for (boolean dryRun : List.of(true, false)) {
      Response response =
          cluster.send(access, "POST /skep/v1/stacks/over", files(compose(service), dryRun));

      assertThat(response.body()).contains(message);
      assertThat(response.status()).isEqualTo(409);
    }
    assertThat(cluster.state().stackByName("over")).isEmpty();
  }

  @Test
  void oversizedSpecIsRejectedForEveryRole() {
    for (Access access : List.of(Access.ADMIN, deployer("big", Quota.DEFAULT))) {
      assertThat(cluster.send(access, CREATE, spec("big", "web", 0, 1_100_000)).body())
          .contains("the spec of service big_web", "the limit is 1MiB");
    }
  }

  @Test
  void rejectedBodyDelaysTheNextLargeRequestOfItsToken() {
    Access access = deployer("paced", new Quota(0, 0, 0, 100_000));
    cluster.require(access, "GET /skep/v1/whoami", "");
    long begin = System.nanoTime();

    assertThat(cluster.send(access, CREATE, spec("paced", "a", 0, 1_024_000)).body())
        .contains("quota exceeded");
    cluster.require(access, CREATE, spec("paced", "b", 0, 20_000));

    assertThat(Duration.ofNanos(System.nanoTime() - begin))
        .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void parallelRequestsCannotExceedAQuotaAndRemovalsStillWork() {
    Access bytes = deployer("bytes", new Quota(0, 0, 0, 350_000));
    Access tasks = deployer("tasks", new Quota(3, 0, 0, 0));

    assertThat(createInParallel(bytes, i -> spec("bytes", "s" + i, 0, 100_000)))
        .filteredOn(response -> !response.body().contains("quota exceeded"))
        .map(Response::status)
        .containsExactly(201, 201, 201);
    assertThat(createInParallel(tasks, i -> spec("tasks-" + i, "web", 1, 1)))
        .filteredOn(response -> response.status() == 201)
        .hasSize(3);

    cluster
        .state()
        .activeSpecs()
        .filter(spec -> spec.name().startsWith("bytes_"))
        .forEach(spec -> cluster.require(bytes, "DELETE /v1.41/services/" + spec.name(), ""));
  }

  @Test
  void scalingAndRollbacksCannotRegainTasks() {
    Access access = deployer("back", new Quota(4, 0, 0, 0));
    assertThat(apply(access, "back", compose("deploy: {replicas: 3}")).status()).isEqualTo(200);
    cluster.require(access, "POST /skep/v1/services/back_web/scale", "{\"replicas\":1}");
    assertThat(apply(access, "back-2", compose("deploy: {replicas: 3}")).status()).isEqualTo(200);

    assertThat(
            cluster
                .send(access, "POST /skep/v1/services/back_web/scale", "{\"replicas\":2}")
                .body())
        .contains("up to 5 tasks, and the quota is 4");
    assertThat(cluster.send(access, "POST /skep/v1/stacks/back/rollback", "{\"to\":1}").body())
        .contains("up to 6 tasks");

    cluster.require(access, "DELETE /skep/v1/stacks/back-2", "");
    cluster.require(access, "POST /skep/v1/services/back_web/scale", "{\"replicas\":2}");
    assertThat(cluster.send(access, "POST /skep/v1/stacks/back-2/rollback", "{}").body())
        .contains("up to 5 tasks");
  }

  @Test
  void contentOfRejectedAppliesIsBounded() {
    Access access = deployer("blobs", new Quota(0, 0, 0, 100_000));
    int before = cluster.state().count(Kind.BLOB);

    for (int i = 0; i < 4; i++) {
      String config = "configs: {a: {content: c%s%s}}".formatted(i, "x".repeat(150_000));
      assertThat(apply(access, "blobs", compose("configs: [a]") + config).body())
          .contains("quota exceeded");
    }

    assertThat(cluster.state().count(Kind.BLOB)).isEqualTo(before + 1);
  }

  @Test
  void onlyAdministratorsSeeTheNamesOfTokens() {
    Access access = deployer("seen", Quota.DEFAULT);
    apply(access, "seen", compose("deploy: {replicas: 0}"));
    String request = "GET /skep/v1/stacks/seen";

    assertThat(cluster.require(Access.ADMIN, request, "")).contains("token client-");
    assertThat(cluster.require(access, request, ""))
        .contains("your token")
        .doesNotContain("token client-");
    assertThat(cluster.require(Access.VIEWER, request, "")).doesNotContain("token client-");
  }
}
