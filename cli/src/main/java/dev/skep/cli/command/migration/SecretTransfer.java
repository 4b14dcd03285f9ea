package dev.skep.cli.command.migration;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.EngineClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.progress.WaitStatus;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Copies secret contents from a Docker Swarm cluster into this cluster. The Swarm API does not
 * return them, so a temporary service with one sleeping task mounts all secrets, and each is read
 * by running {@code cat} in its container. Exec output is not logged, and logging is disabled for
 * the service.
 *
 * @param helperImage the image of the temporary service
 */
record SecretTransfer(EngineClient swarm, DaemonClient cluster, Waiter waiter, String helperImage) {
  private static final String SERVICE = "skep-import";

  /**
   * Lifetime of the helper task in seconds. The task exits on its own, so it does not keep running
   * if this process dies before removing the service.
   */
  private static final String TASK_LIFETIME_SECONDS = "600";

  private static final Set<String> TERMINAL_STATES =
      Set.of("complete", "failed", "rejected", "shutdown", "orphaned", "remove");

  /**
   * Creates the secrets that are missing from this cluster.
   *
   * @param secrets the secrets as listed by the Swarm API
   * @param onCreated receives the name of each secret that was created
   * @return the secrets that must be created manually, because they use a driver or a template and
   *     a task sees only the rendered content
   */
  List<Tree> transfer(List<Tree> secrets, Consumer<String> onCreated) {
    Set<String> existing =
        cluster.list("/secrets", PayloadView.class).stream()
            .map(PayloadView::name)
            .collect(Collectors.toSet());
    List<Tree> missing =
        secrets.stream()
            .filter(secret -> !existing.contains(secret.at("Spec").at("Name").text()))
            .toList();
    List<Tree> transferable = missing.stream().filter(SecretTransfer::isTransferable).toList();
    if (!transferable.isEmpty()) {
      String node = swarm.get("/info").at("Swarm").at("NodeID").text();
      checkActive(node);
      Tree service = swarm.post("/services/create", service(transferable, node));
      try {
        String container = container(service.at("ID").text());
        for (Tree secret : transferable) {
          String name = secret.at("Spec").at("Name").text();
          createSecret(name, content(container, secret.at("ID").text()));
          onCreated.accept(name);
        }
      } finally {
        swarm.delete("/services/" + service.at("ID").text());
      }
    }
    return missing.stream().filter(secret -> !isTransferable(secret)).toList();
  }

  private static boolean isTransferable(Tree secret) {
    Tree spec = secret.at("Spec");
    return !spec.at("Driver").at("Name").isPresent()
        && !spec.at("Templating").at("Name").isPresent();
  }

  /** Checks that the node is active. Otherwise the helper task would stay pending forever. */
  private void checkActive(String node) {
    String availability = swarm.get("/nodes/" + node).at("Spec").at("Availability").text();
    if (!availability.equals("active")) {
      throw CliException.failed(
          "cannot read the secrets: Swarm does not start tasks on this manager because its"
              + " availability is "
              + availability
              + "; run this command on another manager, or first run 'docker node update"
              + " --availability active "
              + node
              + "'");
    }
  }

  private Tree service(List<Tree> secrets, String node) {
    return new JsonObjectBuilder()
        .put("Name", Tree.of(SERVICE))
        .put("TaskTemplate.ContainerSpec.Image", Tree.of(helperImage))
        .put("TaskTemplate.ContainerSpec.Command", stringArray("sleep", TASK_LIFETIME_SECONDS))
        .put("TaskTemplate.ContainerSpec.User", Tree.of("0"))
        .put("TaskTemplate.ContainerSpec.Healthcheck.Test", stringArray("NONE"))
        .put(
            "TaskTemplate.ContainerSpec.Secrets",
            Tree.of(secrets.stream().map(SecretTransfer::file).toList()))
        .put("TaskTemplate.LogDriver.Name", Tree.of("none"))
        .put("TaskTemplate.RestartPolicy.Condition", Tree.of("none"))
        // Pin the task to this node, because exec works only on the local engine's containers.
        .put("TaskTemplate.Placement.Constraints", stringArray("node.id==" + node))
        .build();
  }

  private static Tree file(Tree secret) {
    return new JsonObjectBuilder()
        .put("SecretID", secret.at("ID"))
        .put("SecretName", secret.at("Spec").at("Name"))
        .put("File.Name", secret.at("ID"))
        .put("File.UID", Tree.of("0"))
        .put("File.GID", Tree.of("0"))
        .put("File.Mode", Tree.of(0400))
        .build();
  }

  private static Tree stringArray(String... values) {
    return Tree.ofStrings(List.of(values));
  }

  private String container(String service) {
    String filter =
        DaemonClient.encode(JsonWriter.compact(Tree.of(Map.of("service", stringArray(service)))));
    // Nothing continues after a timeout, because the caller removes the service.
    return waiter.await("", _ -> check(swarm.get("/tasks?filters=" + filter).items()));
  }

  private WaitStatus<String> check(List<Tree> tasks) {
    String error = "";
    for (Tree task : tasks) {
      Tree status = task.at("Status");
      error = status.at("Err").text();
      if (status.at("State").text().equals("running")) {
        return WaitStatus.done(status.at("ContainerStatus").at("ContainerID").text());
      } else if (TERMINAL_STATES.contains(status.at("State").text())) {
        return WaitStatus.failed(explain("failed: " + error));
      }
    }
    return WaitStatus.pending(explain("has not started" + (error.isEmpty() ? "" : ": " + error)));
  }

  private String explain(String problem) {
    return "the helper service that reads the secrets "
        + problem
        + "; check that the image "
        + helperImage
        + " exists and contains 'sleep' and 'cat', or specify another with --helper-image";
  }

  private byte[] content(String container, String file) {
    Tree command =
        new JsonObjectBuilder()
            .put("AttachStdout", Tree.of(true))
            .put("Cmd", stringArray("cat", "/run/secrets/" + file))
            .build();
    String exec = swarm.post("/containers/" + container + "/exec", command).at("Id").text();
    byte[] content =
        swarm.readStdout("/exec/" + exec + "/start", Tree.of(Map.of("Detach", Tree.of(false))));
    if (swarm.get("/exec/" + exec + "/json").at("ExitCode").number() != 0) {
      throw CliException.failed(explain("failed: cannot read a secret file"));
    }
    return content;
  }

  private void createSecret(String name, byte[] content) {
    cluster.post(
        "/secrets",
        new PayloadView.CreateRequest(
            name, Map.of(), "", Base64.getEncoder().encodeToString(content)));
  }
}
