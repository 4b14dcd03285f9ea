package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.dockerapi.DockerClient.Response;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends the requests with which the Docker CLI deploys a moved tag over a volume. */
class KeptImageTest {
  private static final String SPEC =
      """
      {"Name":"s_db",
       "Labels":{"com.docker.stack.namespace":"s","com.docker.stack.image":"db:latest"},
       "TaskTemplate":{%s"ContainerSpec":{"Image":"%s",
         "Mounts":[{"Type":"volume","Source":"s_data","Target":"/data"}]}}}
      """;

  private final DockerClient docker;

  KeptImageTest(@TempDir Path directory) {
    docker = new DockerClient(directory);
  }

  @BeforeEach
  void deploy() {
    docker.manager().init(InitRequest.defaults()).toCompletableFuture().join();
    docker.post("/services/create", SPEC.formatted("", image(1)));
  }

  @AfterEach
  void stop() {
    docker.close();
  }

  private static String image(int version) {
    return "db:latest@sha256:" + String.valueOf(version).repeat(64);
  }

  private Response update(String spec) {
    String version = docker.get("/services/s_db").body().at("Version").at("Index").text();
    return docker.post("/services/s_db/update?version=" + version, spec);
  }

  private String deployed() {
    return docker
        .get("/services/s_db")
        .body()
        .at("Spec")
        .at("TaskTemplate")
        .at("ContainerSpec")
        .at("Image")
        .text();
  }

  @Test
  void stackDeployKeepsTheDigestAndWarns() {
    assertThat(update(SPEC.formatted("", image(2))).body().at("Warnings").strings())
        .singleElement()
        .asString()
        .contains("skep image update s_db");
    assertThat(deployed()).isEqualTo(image(1));
  }

  @Test
  void stackDeployAfterARemovalKeepsTheDigest() {
    docker.delete("/services/s_db");
    docker.post("/services/create", SPEC.formatted("", image(2)));
    assertThat(deployed()).isEqualTo(image(1));
  }

  @Test
  void updateOfTheServiceIsARequestForItsImage() {
    update(SPEC.formatted("\"Runtime\":\"container\",", image(2)));
    assertThat(deployed()).isEqualTo(image(2));
  }

  @Test
  void digestInTheFileIsARequest() {
    update(SPEC.formatted("", image(2)).replace("\"db:latest\"", '"' + image(2) + '"'));
    assertThat(deployed()).isEqualTo(image(2));
  }
}
