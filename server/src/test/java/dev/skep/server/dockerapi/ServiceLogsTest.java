package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.httpclient.BufferedResponse;
import dev.skep.server.rest.InMemoryManager;
import io.vertx.core.buffer.Buffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@code docker service logs} from the client's point of view. The second node's engine is
 * unreachable.
 */
class ServiceLogsTest {
  private static DockerClient docker;

  @BeforeAll
  static void start(@TempDir Path directory) {
    docker = new DockerClient(directory);
    docker.manager().init(InitRequest.defaults()).toCompletableFuture().join();
  }

  @AfterAll
  static void stop() {
    docker.close();
  }

  /** Creates a service on the given node and returns the IDs of its tasks once they are running. */
  private static List<Id> tasks(String name, int replicas, boolean terminal, String host) {
    String service =
        """
        {"Name":"%s","TaskTemplate":{"ContainerSpec":{"Image":"busybox:1","TTY":%s},
         "Placement":{"Constraints":["node.hostname==%s"]}},"Mode":{"Replicated":{"Replicas":%d}}}\
        """
            .formatted(name, terminal, host, replicas);
    assertThat(docker.post("/services/create", service).status()).isEqualTo(201);
    return running(name, replicas);
  }

  private static List<Id> running(String name, int replicas) {
    while (true) {
      List<Id> running = runningTaskIds(name).toList();
      if (running.size() == replicas) {
        return running;
      }
      Thread.onSpinWait();
    }
  }

  private static Stream<Id> runningTaskIds(String name) {
    var state = docker.manager().store().state();
    return state.serviceByName(name).stream()
        .flatMap(service -> state.tasksOfService(service.id()))
        .filter(task -> task.state() == TaskState.RUNNING)
        .map(Task::id);
  }

  private static void write(Id task, int stream, int second, String text) {
    docker.containers().write(task.toString(), stream, second, text);
  }

  private static List<String> frames(Buffer stream) {
    List<String> frames = new ArrayList<>();
    for (int from = 0; from < stream.length(); ) {
      int end = from + 8 + stream.getInt(from + 4);
      frames.add(stream.getByte(from) + " " + stream.getString(from + 8, end));
      from = end;
    }
    return frames;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/v1.51/services/none/logs | 500 | Bad parameters: you must choose at least one stream",
        "/v1.51/services/none/logs?stdout=1 | 404 | service none not found",
        "/v1.51/tasks/nosuch/logs?stdout=1 | 404 | task nosuch not found",
        "/tasks/nosuch/logs?stdout=1&tail=x | 500 | tail value must be a positive integer or \"all\"",
        "/tasks/nosuch/logs?stdout=1&tail=-1 | 500 | negative tail values not supported",
      })
  void errorMessagesMatchDockerEngine(String path, int status, String message) {
    DockerClient.Response response = docker.get(path);
    assertThat(response.status()).isEqualTo(status);
    assertThat(response.message()).isEqualTo(message);
  }

  @Test
  void mergesLinesOfAllTasksInOrderWithTaskDetails() {
    List<Id> tasks = tasks("web", 2, false, "node-1");
    write(tasks.getFirst(), 1, 1, "a");
    write(tasks.getLast(), 2, 2, "b");
    write(tasks.getFirst(), 1, 3, "c");
    BufferedResponse plain =
        docker.raw("/v1.51/services/web/logs?stdout=1&stderr=1&tail=5&since=1.5");
    assertThat(frames(plain.body())).containsExactly("1 a\n", "2 b\n", "1 c\n");
    assertThat(plain.headers().get("Content-Type"))
        .isEqualTo("application/vnd.docker.multiplexed-stream");
    assertThat(docker.containers().requests)
        .anyMatch(path -> path.contains("&stdout=1&stderr=1&since=1.500000000&tail=5"));

    BufferedResponse full =
        docker.raw("/v1.41/tasks/" + tasks.getLast() + "/logs?stderr=1&details=1&timestamps=1");
    String service = docker.get("/services/web").body().at("ID").text();
    assertThat(frames(full.body()))
        .containsExactly(
            "2 2026-01-01T00:00:02.000000000Z com.docker.swarm.node.id=%s,"
                    .formatted(InMemoryManager.SELF)
                + "com.docker.swarm.service.id=%s,com.docker.swarm.task.id=%s b\n"
                    .formatted(service, tasks.getLast()));
    assertThat(full.headers().get("Content-Type")).isNull();
  }

  @Test
  void logsOfTtyServiceAreNotMultiplexed() {
    write(tasks("tty", 1, true, "node-1").getFirst(), 1, 1, "a\r");
    BufferedResponse reply = docker.raw("/services/tty/logs?stdout=1&stderr=1");
    assertThat(reply.body()).hasToString("a\r\n");
    assertThat(reply.headers().get("Content-Type")).isEqualTo("application/vnd.docker.raw-stream");
  }

  @Test
  void reportsUnreadableLogsAtEndOfStream() {
    write(tasks("half", 1, false, "node-1").getFirst(), 1, 1, "a");
    tasks("away", 1, false, "node-2");
    Id unreadable = tasks("mute", 1, false, "node-1").getFirst();
    docker.containers().makeUnreadable(unreadable.toString());
    String incomplete =
        "3 Error grabbing logs: rpc error: code = Unknown desc = warning: incomplete log stream."
            + " some logs could not be retrieved for the following reasons: ";
    assertThat(frames(docker.raw("/services/half/logs?stdout=1").body())).containsExactly("1 a\n");
    String node = docker.get("/nodes/node-2").body().at("ID").text();
    assertThat(frames(docker.raw("/services/away/logs?stdout=1").body()))
        .containsExactly(incomplete + "node " + node + " is not available\n");
    assertThat(frames(docker.raw("/services/mute/logs?stdout=1").body()))
        .containsExactly(incomplete + "task " + unreadable + ": no reading here\n");
  }

  @Test
  void followIncludesTasksThatStartLater() throws InterruptedException {
    write(tasks("grow", 1, false, "node-1").getFirst(), 1, 1, "first");
    BlockingQueue<String> frames = new LinkedBlockingQueue<>();
    docker.follow(
        "/services/grow/logs?stdout=1&follow=1",
        response -> response.handler(packet -> frames.addAll(frames(packet))));
    assertThat(frames.poll(60, TimeUnit.SECONDS)).isEqualTo("1 first\n");
    Id before = running("grow", 1).getFirst();
    write(before, 1, 2, "second");
    assertThat(frames.poll(60, TimeUnit.SECONDS)).isEqualTo("1 second\n");

    long version =
        Long.parseLong(docker.get("/services/grow").body().at("Version").at("Index").text());
    String scaledUp =
        """
        {"Name":"grow","TaskTemplate":{"ContainerSpec":{"Image":"busybox:1","TTY":false},
         "Placement":{"Constraints":["node.hostname==node-1"]}},"Mode":{"Replicated":{"Replicas":2}}}\
        """;
    assertThat(docker.post("/services/grow/update?version=" + version, scaledUp).status())
        .isEqualTo(200);
    Id added =
        running("grow", 2).stream().filter(id -> !id.equals(before)).findFirst().orElseThrow();
    write(added, 1, 3, "third");
    assertThat(frames.poll(60, TimeUnit.SECONDS)).isEqualTo("1 third\n");
  }
}
