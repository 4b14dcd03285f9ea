package dev.skep.agent.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.fencing.LeaseFile.Content;
import dev.skep.agent.fencing.LeaseFile.Lease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WatchdogMainTest {
  private static final String BOOT = "this-boot";

  @TempDir Path files;
  private Path directory = Path.of("");
  private long now = 1_000_000;
  private final Set<String> running = new HashSet<>();
  private final List<String> killed = new ArrayList<>();
  private WatchdogMain watchdog = watchdog();

  @BeforeEach
  void createDirectory() throws IOException {
    directory = Files.createDirectory(files.resolve("watchdog"));
    watchdog = watchdog();
  }

  private WatchdogMain watchdog() {
    return new WatchdogMain(
        directory,
        BOOT,
        () -> now,
        container -> {
          boolean found = running.remove(container);
          if (found) {
            killed.add(container);
          }
          return found;
        });
  }

  private void writeLeases(String boot, Lease... entries) throws IOException {
    new LeaseFile(directory, boot).write(new Content(now, List.of(entries)));
  }

  @Test
  void killsContainerExactlyWhenLeaseExpires() throws IOException {
    running.addAll(Set.of("one", "two"));
    writeLeases(BOOT, new Lease("a", "one", now + 100), new Lease("b", "two", now + 200));

    now += 99;
    assertThat(watchdog.check()).isTrue();
    assertThat(killed).isEmpty();
    now += 1;
    watchdog.check();
    assertThat(killed).containsExactly("one");
    now += 100;
    watchdog.check();
    assertThat(killed).containsExactly("one", "two");
  }

  @Test
  void renewedLeaseKeepsContainerRunning() throws IOException {
    running.add("one");
    writeLeases(BOOT, new Lease("a", "one", now + 100));
    watchdog.check();
    writeLeases(BOOT, new Lease("a", "one", now + 200));

    now += 150;
    watchdog.check();
    assertThat(killed).isEmpty();
  }

  @Test
  void killsContainerStartedAfterLeaseExpired() throws IOException {
    writeLeases(BOOT, new Lease("a", "one", now));
    watchdog.check();
    running.add("one");
    now += WatchdogMain.CHECK_INTERVAL_MILLIS;
    watchdog.check();
    assertThat(killed).containsExactly("one");

    now += 3_600_000;
    watchdog.check();
    running.add("one");
    now += 1_000;
    watchdog.check();
    assertThat(killed).as("still enforced long after expiry").containsExactly("one", "one");
  }

  @Test
  void enforcesKnownLeasesWhenFileBecomesUnreadable() throws IOException {
    running.addAll(Set.of("one", "two"));
    writeLeases(BOOT, new Lease("a", "one", now + 100), new Lease("b", "two", now + 200));
    watchdog.check();
    Files.writeString(directory.resolve("leases"), "garbage");
    now += 100;
    watchdog.check();
    Files.delete(directory.resolve("leases"));
    now += 100;
    watchdog.check();
    assertThat(killed).containsExactly("one", "two");
  }

  @Test
  void ignoresLeasesFromPreviousBoot() throws IOException {
    running.add("one");
    writeLeases("another-boot", new Lease("a", "one", 0));
    watchdog.check();
    assertThat(killed).isEmpty();
  }

  @Test
  void exitsWhenNoLeasesRemain() throws IOException {
    writeLeases(BOOT, new Lease("a", "one", now));
    assertThat(watchdog.check()).isTrue();
    writeLeases(BOOT);
    assertThat(watchdog.check()).as("another lease may be added soon").isTrue();
    now += 60_000;
    assertThat(watchdog.check()).as("a slow host is still creating the container").isTrue();
    now += 120_000;
    assertThat(watchdog.check()).isFalse();
  }

  @Test
  void enforcesRemainingLeasesBeforeExitingWhenDirectoryIsDeleted() throws IOException {
    running.add("one");
    writeLeases(BOOT, new Lease("a", "one", now + 100));
    watchdog.check();
    Files.delete(directory.resolve("leases"));
    Files.delete(directory.resolve("watchdog.heartbeat"));
    Files.delete(directory);

    assertThat(watchdog.check()).isTrue();
    now += 100;
    watchdog.check();
    assertThat(killed).containsExactly("one");
    now += WatchdogMain.CHECK_INTERVAL_MILLIS;
    assertThat(watchdog.check()).isFalse();
  }

  @Test
  void writesHeartbeat() {
    watchdog.check();
    assertThat(new WatchdogHeartbeat(directory).read())
        .hasValueSatisfying(heartbeat -> {
          assertThat(heartbeat.timestamp()).isEqualTo(now);
          assertThat(heartbeat.pid()).isEqualTo(ProcessHandle.current().pid());
        });
  }
}
