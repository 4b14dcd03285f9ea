package dev.skep.server.dockerapi.replay;

import static dev.skep.server.dockerapi.replay.ReplayTestBed.webImage;

import dev.skep.server.SkepdCommand;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replays five users' complete Swarm mode sessions on three hosts with the real docker CLI. */
class TranscriptIT {
  private static final int HOSTS = 3;

  /** The images that the sessions use, in addition to those of {@link ReplayTestBed}. */
  private static final List<Image> IMAGES =
      List.of(
          webImage("nginx:1.16"),
          webImage("wordpress:latest"),
          webImage("dockersamples/examplevotingapp_vote:before"),
          webImage("dockersamples/examplevotingapp_result:before"),
          webImage("dockersamples/visualizer:stable").env("PORT", "8080"),
          webImage("docker-registry.io/test/visualizer:latest").env("PORT", "8080"),
          webImage("docker-registry.io/test/nginx:latest"),
          Image.of("dockersamples/examplevotingapp_worker:latest", "skep-pause"),
          Image.of("mysql:5.7", "skep-pause"),
          Image.of("postgres:9.4", "skep-pause"),
          Image.of("redis:alpine", "skep-pause"));

  @TempDir static Path directory;

  private static Optional<ReplayTestBed> bed = Optional.empty();

  @BeforeAll
  static void start() throws IOException {
    Prerequisites.requireRoot("a test bed");
    bed =
        Optional.of(ReplayTestBed.start(directory.resolve("b"), HOSTS, SkepdCommand.commandLine()));
    bed.get().load(IMAGES);
  }

  @AfterAll
  static void stop() throws IOException {
    if (bed.isPresent()) {
      bed.get().close();
    }
  }

  @Test
  void replaysStudentCourseworkSession() throws Exception {
    runTranscript("000");
  }

  @Test
  void replaysThreeManagerFailoverSession() throws Exception {
    runTranscript("001");
  }

  @Test
  void replaysTrainingCourseSession() throws Exception {
    runTranscript("002");
  }

  @Test
  void replaysTwoManagerQuorumLossSession() throws Exception {
    runTranscript("003");
  }

  @Test
  void replaysNodeOperationsSession() throws Exception {
    runTranscript("004");
  }

  @Test
  void containersKeepRunningWhileTheManagerIsLocked() throws Exception {
    runTranscript("autolock");
  }

  private static void runTranscript(String name) throws IOException, InterruptedException {
    Path files = Files.createDirectories(directory.resolve("play-" + name));
    for (String stack : List.of("wordpress", "voting")) {
      Files.writeString(
          files.resolve(stack + ".yml"), ReplaySetup.readResource("transcripts/" + stack + ".yml"));
    }
    Replay replay = new Replay(bed.orElseThrow(), 0, files, List.of());
    for (int host = HOSTS; host > 0; host--) {
      replay.docker(host, List.of("docker", "swarm", "leave", "--force"), "");
    }
    new TranscriptRunner(bed.orElseThrow(), replay).run(name);
  }
}
