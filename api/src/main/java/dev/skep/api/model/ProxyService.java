package dev.skep.api.model;

import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.Protocol;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The system service that runs HAProxy while the cluster has a route, an Ingress, or a suspended
 * host. The leader derives its spec from the {@link Ingress}, and each agent supplies its
 * configuration.
 */
public final class ProxyService {

  /** The service's name, which is reserved. */
  public static final String NAME = "skep-proxy";

  /** The user and group ID of the proxy, which are those of the official image. */
  public static final int UID = 99;

  /** The container's port for HTTP. */
  public static final int HTTP_PORT = 8080;

  /** The container's port for HTTPS. */
  public static final int HTTPS_PORT = 8443;

  /** The read-only directory in which the agent mounts the configuration. */
  public static final String CONFIG_DIRECTORY = "/etc/skep-proxy";

  /** The name of the main configuration file in {@link #CONFIG_DIRECTORY}. */
  public static final String CONFIG_FILE = "haproxy.cfg";

  /** The writable directory that the agent mounts for each task. */
  public static final String RUN_DIRECTORY = "/run/skep-proxy";

  /** The path that every proxy answers with status 200, whatever the request's host is. */
  public static final String HEALTH_PATH = "/.well-known/skep/health";

  /** The name of HAProxy's master socket in {@link #RUN_DIRECTORY}. */
  public static final String MASTER_SOCKET = "master.sock";

  /** Matches a socket that listens on the HTTPS port, in the format of proc_net(5). */
  private static final String LISTENING = ":%04X 00000000:0000 0A".formatted(HTTPS_PORT);

  private static final Duration STOP_GRACE_PERIOD = Duration.ofSeconds(30);

  private ProxyService() {}

  /** Returns whether a service is the proxy. */
  public static boolean isProxy(String serviceName) {
    return serviceName.equals(NAME);
  }

  /**
   * Returns the container port that accepts the connections of {@link #HTTP_PORT} or {@link
   * #HTTPS_PORT} with a PROXY protocol header. The node's relay for IPv6 clients connects to it.
   */
  public static int relayPort(int containerPort) {
    return containerPort + 1;
  }

  /** Returns the service's spec. A change of the other settings does not replace the tasks. */
  public static ServiceSpec spec(Ingress.Spec ingress) {
    UpdatePolicy update =
        new UpdatePolicy(
            1,
            Duration.ZERO,
            UpdatePolicy.FailureAction.PAUSE,
            Duration.ofSeconds(5),
            0,
            UpdatePolicy.Order.START_FIRST);
    TaskSpec task =
        new TaskSpec(
            container(ingress.image()),
            TaskSpec.Resources.none(),
            new TaskSpec.RestartPolicy(
                TaskSpec.RestartPolicy.Condition.ANY, Duration.ofSeconds(1), 0, Duration.ZERO),
            TaskSpec.Placement.unconstrained().withConstraints(ingress.constraints()),
            List.of(),
            0,
            IsolationPolicy.keep());
    return new ServiceSpec(
        NAME,
        Map.of(),
        task,
        new ServiceSpec.Mode.Global(),
        update,
        update,
        new ServiceSpec.Endpoint(
            ServiceSpec.Endpoint.ResolutionMode.VIP,
            List.of(port(HTTP_PORT, ingress.httpPort()), port(HTTPS_PORT, ingress.httpsPort()))),
        List.of());
  }

  private static PublishedPort port(int target, int published) {
    return new PublishedPort(
        Protocol.TCP, target, published, PublishedPort.PublishMode.INGRESS, true, HostIp.ALL);
  }

  private static ContainerSpec container(String image) {
    String socket = RUN_DIRECTORY + "/" + MASTER_SOCKET;
    return ContainerSpec.of(image)
        .command(List.of("haproxy"))
        .args(List.of("-W", "-db", "-S", socket, "-f", CONFIG_DIRECTORY + "/" + CONFIG_FILE))
        .user(UID + ":" + UID)
        .readOnly(true)
        .capabilitiesDrop(List.of("ALL"))
        .engine(EngineOptions.none().withSecurityOptions(List.of("no-new-privileges")))
        // On this signal, HAProxy finishes the requests that are in progress.
        .stopSignal("SIGUSR1")
        .stopGracePeriod(STOP_GRACE_PERIOD)
        // HAProxy listens when it has loaded its configuration. The images have no HTTP client.
        .healthCheck(
            new ContainerSpec.HealthCheck(
                List.of("CMD", "grep", "-q", LISTENING, "/proc/net/tcp"),
                Duration.ofMinutes(5),
                Duration.ofSeconds(10),
                Duration.ofMinutes(1),
                Duration.ofMillis(250),
                3))
        .build();
  }
}
