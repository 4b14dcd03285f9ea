package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.server.SkepdCommand;
import dev.skep.testbed.process.Prerequisites;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a real daemon whose {@code nft} program hangs, in a dedicated network namespace. */
class HangingNftIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Hangs for as long as the daemon runs. */
  private static final String NFT =
      """
      #!/bin/sh
      : > "$0.started"
      while kill -0 $PPID; do sleep 0.2; done
      """;

  @Test
  void managerServesItsApiWithoutWaitingForNft(@TempDir Path directory) throws Exception {
    Prerequisites.requireRoot("a network namespace");
    Path nft = Files.writeString(directory.resolve("nft"), NFT);
    Files.setPosixFilePermissions(nft, PosixFilePermissions.fromString("rwx------"));
    Path started = directory.resolve("nft.started");
    List<String> command =
        new ArrayList<>(
            List.of(
                "unshare", "--net", "sh", "-ec", "ip link set lo up; PATH=$0:$PATH exec \"$@\""));
    command.add(directory.toString());
    command.addAll(SkepdCommand.uncached());

    try (SkepdProcess daemon =
        SkepdProcess.launch(
            command, directory.resolve("a"), "--engine", "unix:///nonexistent/sock")) {
      await().atMost(TIMEOUT).until(() -> daemon.isReady() && Files.exists(started));
      daemon.init();
      daemon.kill();
      Files.delete(started);

      daemon.restart();

      await().atMost(TIMEOUT).until(() -> daemon.isReady() && daemon.info().leader());
      await().atMost(TIMEOUT).until(() -> Files.exists(started));
      assertThat(daemon.apply("app", "services: {web: {image: 'web:1'}}")).isNotNull();
      String log = daemon.log();
      assertThat(log.substring(0, log.lastIndexOf("skepd is ready")))
          .doesNotContain("nft timed out");
    }
  }
}
