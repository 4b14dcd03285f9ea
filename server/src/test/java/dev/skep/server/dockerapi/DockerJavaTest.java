package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.github.dockerjava.api.command.CreateServiceResponse;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.api.model.ContainerSpec;
import com.github.dockerjava.api.model.ContainerSpecFile;
import com.github.dockerjava.api.model.ContainerSpecSecret;
import com.github.dockerjava.api.model.EndpointSpec;
import com.github.dockerjava.api.model.LocalNodeState;
import com.github.dockerjava.api.model.Network;
import com.github.dockerjava.api.model.NetworkAttachmentConfig;
import com.github.dockerjava.api.model.PortConfig;
import com.github.dockerjava.api.model.SecretSpec;
import com.github.dockerjava.api.model.Service;
import com.github.dockerjava.api.model.ServiceModeConfig;
import com.github.dockerjava.api.model.ServiceReplicatedModeOptions;
import com.github.dockerjava.api.model.ServiceSpec;
import com.github.dockerjava.api.model.Swarm;
import com.github.dockerjava.api.model.SwarmNode;
import com.github.dockerjava.api.model.SwarmNodeAvailability;
import com.github.dockerjava.api.model.SwarmNodeRole;
import com.github.dockerjava.api.model.SwarmOrchestration;
import com.github.dockerjava.api.model.Task;
import com.github.dockerjava.api.model.TaskSpec;
import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import com.github.dockerjava.zerodep.ZerodepDockerHttpClient;
import dev.skep.server.cluster.membership.InitRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks compatibility with the docker-java client: its Swarm requests are accepted, and the
 * responses contain the fields that it reads.
 */
class DockerJavaTest {
  private static DockerClient skep;
  private static com.github.dockerjava.api.DockerClient docker;

  @BeforeAll
  static void start(@TempDir Path directory) {
    skep = new DockerClient(directory);
    skep.manager().init(InitRequest.defaults()).toCompletableFuture().join();
    DefaultDockerClientConfig config =
        DefaultDockerClientConfig.createDefaultConfigBuilder().withDockerHost(skep.host()).build();
    docker =
        DockerClientImpl.getInstance(
            config,
            new ZerodepDockerHttpClient.Builder().dockerHost(config.getDockerHost()).build());
  }

  @AfterAll
  static void stop() throws IOException {
    docker.close();
    skep.close();
  }

  private static ServiceSpec spec(String name, int replicas, ContainerSpec container) {
    return new ServiceSpec()
        .withName(name)
        .withLabels(Map.of("tier", name))
        .withMode(
            new ServiceModeConfig()
                .withReplicated(new ServiceReplicatedModeOptions().withReplicas(replicas)))
        .withTaskTemplate(new TaskSpec().withContainerSpec(container));
  }

  private static ContainerSpec busybox() {
    return new ContainerSpec().withImage("busybox:1");
  }

  @Test
  void inspectsAndUpdatesSwarm() {
    assertThat(docker.infoCmd().exec().getSwarm().getLocalNodeState())
        .isEqualTo(LocalNodeState.ACTIVE);
    Swarm swarm = docker.inspectSwarmCmd().exec();
    assertThat(swarm.getJoinTokens().getWorker()).startsWith("SWMTKN-1-");
    docker
        .updateSwarmCmd(
            swarm
                .getSpec()
                .withOrchestration(new SwarmOrchestration().withTaskHistoryRententionLimit(3)))
        .withVersion(swarm.getVersion().getIndex())
        .exec();
    SwarmOrchestration changed = docker.inspectSwarmCmd().exec().getSpec().getOrchestration();
    assertThat(changed.getTaskHistoryRententionLimit()).isEqualTo(3);
  }

  @Test
  void listsAndUpdatesNode() {
    SwarmNode node = docker.listSwarmNodesCmd().exec().getFirst();
    assertThat(node.getDescription().getHostname()).isNotEmpty();
    docker
        .updateSwarmNodeCmd()
        .withSwarmNodeId(node.getId())
        .withVersion(node.getVersion().getIndex())
        .withSwarmNodeSpec(
            node.getSpec()
                .withRole(SwarmNodeRole.MANAGER)
                .withAvailability(SwarmNodeAvailability.ACTIVE)
                .withLabels(Map.of("zone", "a")))
        .exec();
    assertThat(docker.listSwarmNodesCmd().exec().getFirst().getSpec().getLabels())
        .containsEntry("zone", "a");
  }

  @Test
  void createsUpdatesAndRemovesServiceWithTasks() {
    ServiceSpec desired =
        spec("web", 2, busybox().withEnv(List.of("A=1")))
            .withEndpointSpec(
                new EndpointSpec()
                    .withPorts(
                        List.of(new PortConfig().withTargetPort(80).withPublishedPort(8080))));
    CreateServiceResponse created = docker.createServiceCmd(desired).exec();
    Service service = docker.listServicesCmd().withNameFilter(List.of("web")).exec().getFirst();
    assertThat(service.getId()).isEqualTo(created.getId());
    assertThat(service.getEndpoint().getPorts()[0].getPublishedPort()).isEqualTo(8080);

    docker
        .updateServiceCmd(service.getId(), spec("web", 1, busybox().withEnv(List.of("A=2"))))
        .withVersion(service.getVersion().getIndex())
        .exec();
    ServiceSpec changed = docker.inspectServiceCmd("web").exec().getSpec();
    assertThat(changed.getMode().getReplicated().getReplicas()).isOne();
    assertThat(changed.getTaskTemplate().getContainerSpec().getEnv()).containsExactly("A=2");

    List<Task> tasks =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () -> docker.listTasksCmd().withServiceFilter("web").exec(),
                found -> !found.isEmpty());
    assertThat(tasks)
        .allSatisfy(task -> {
          assertThat(task.getServiceId()).isEqualTo(service.getId());
          assertThat(task.getStatus().getState()).isNotNull();
        });

    docker.removeServiceCmd("web").exec();
    assertThatThrownBy(() -> docker.inspectServiceCmd("web").exec())
        .isInstanceOf(NotFoundException.class);
  }

  @Test
  void managesSecretsConfigsAndNetworksOfService() {
    SecretSpec key = new SecretSpec().withName("key").withData("eA==");
    String secret = docker.createSecretCmd(key).exec().getId();
    String config =
        docker
            .createConfigCmd()
            .withName("page")
            .withData("hello".getBytes(StandardCharsets.UTF_8))
            .exec()
            .getId();
    String network =
        docker.createNetworkCmd().withName("behind").withDriver("overlay").exec().getId();
    ContainerSpec container =
        busybox()
            .withSecrets(
                List.of(
                    new ContainerSpecSecret()
                        .withSecretId(secret)
                        .withSecretName("key")
                        .withFile(
                            new ContainerSpecFile()
                                .withName("key")
                                .withUid("0")
                                .withGid("0")
                                .withMode(292L))));
    ServiceSpec desired = spec("reader", 1, container);
    desired
        .getTaskTemplate()
        .withNetworks(List.of(new NetworkAttachmentConfig().withTarget(network)));
    docker.createServiceCmd(desired).exec();

    assertThat(docker.listSecretsCmd().withNameFilter(List.of("key")).exec()).hasSize(1);
    assertThat(docker.inspectConfigCmd(config).exec().getSpec().getName()).isEqualTo("page");
    assertThat(docker.listNetworksCmd().exec().stream().map(Network::getName)).contains("behind");
    assertThat(docker.inspectNetworkCmd().withNetworkId("behind").exec().getScope())
        .isEqualTo("swarm");

    docker.removeServiceCmd("reader").exec();
    docker.removeSecretCmd(secret).exec();
    docker.removeConfigCmd(config).exec();
    docker.removeNetworkCmd(network).exec();
    assertThat(docker.listConfigsCmd().exec()).isEmpty();
  }
}
