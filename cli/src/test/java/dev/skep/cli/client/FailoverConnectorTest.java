package dev.skep.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class FailoverConnectorTest {
  private final Set<String> dead = new TreeSet<>();
  private final List<String> attempts = new ArrayList<>();
  private Instant now = Instant.EPOCH;
  private boolean localReady = true;
  private int readinessChecks;
  private Duration checkDuration = Duration.ZERO;
  private List<Connector> others = List.of(new FakeConnector("b"), new FakeConnector("c"));

  private final FailoverConnector connector =
      new FailoverConnector(
          new FakeConnector("own"),
          () -> {
            readinessChecks++;
            now = now.plus(checkDuration);
            return localReady;
          },
          () -> others,
          () -> now);

  private final class FakeConnector implements Connector {
    private final String name;

    FakeConnector(String name) {
      this.name = name;
    }

    @Override
    public DaemonChannel connect() {
      attempts.add(name);
      if (dead.contains(name)) {
        throw DaemonException.unreachable(name + " is dead");
      }
      return new EmptyChannel();
    }

    @Override
    public String describeTarget() {
      return name;
    }
  }

  private static final class EmptyChannel extends DaemonChannel {
    @Override
    String describeTarget() {
      return "skepd";
    }

    @Override
    void send(byte[] bytes, int count) throws IOException {}

    @Override
    void shutdownOutput() throws IOException {}

    @Override
    DaemonAddress address() {
      return new DaemonAddress.LocalSocket(Path.of("unused"), "");
    }

    @Override
    boolean isIdle() {
      return false;
    }

    @Override
    Duration timeout() {
      return Duration.ZERO;
    }

    @Override
    void setTimeout(Duration timeout) {}

    @Override
    void disableTimeout() throws IOException {}

    @Override
    public int read() {
      return -1;
    }
  }

  private String connectedTarget() {
    attempts.clear();
    connector.connect();
    return connector.describeTarget();
  }

  @Test
  void usesLocalManagerWhileAvailable() {
    assertThat(connectedTarget()).isEqualTo("own");
    assertThat(connectedTarget()).isEqualTo("own");
    assertThat(attempts).containsExactly("own");
  }

  @Test
  void skipsHangingLocalManagerAndChecksItLessOften() {
    assertThat(connectedTarget()).isEqualTo("own");
    localReady = false;
    checkDuration = Duration.ofSeconds(2);
    now = now.plus(Duration.ofSeconds(1));
    assertThat(connectedTarget()).isEqualTo("b");
    now = now.plus(Duration.ofSeconds(19));
    assertThat(connectedTarget()).isEqualTo("b");
    assertThat(readinessChecks).isEqualTo(2);
    now = now.plus(Duration.ofSeconds(1));
    assertThat(connectedTarget()).isEqualTo("b");
    assertThat(readinessChecks).isEqualTo(3);
  }

  @Test
  void usesUnreadyLocalManagerWhenNoOtherExists() {
    localReady = false;
    others = List.of();
    assertThat(connectedTarget()).isEqualTo("own");
  }

  @Test
  void staysOnFallbackManagerUntilItFails() {
    dead.addAll(List.of("own", "b"));
    localReady = false;
    assertThat(connectedTarget()).isEqualTo("c");
    dead.remove("b");
    assertThat(connectedTarget()).isEqualTo("c");
    assertThat(attempts).containsExactly("c");
    dead.add("c");
    assertThat(connectedTarget()).isEqualTo("b");
  }

  @Test
  void checksLocalManagerEverySecondAndSwitchesBackWhenItIsReady() {
    dead.add("own");
    localReady = false;
    assertThat(connectedTarget()).isEqualTo("b");
    dead.clear();
    assertThat(connectedTarget()).as("the local manager is still loading").isEqualTo("b");
    localReady = true;
    assertThat(connectedTarget())
        .as("the local manager was checked less than a second ago")
        .isEqualTo("b");
    assertThat(readinessChecks).isEqualTo(1);
    now = now.plus(Duration.ofSeconds(1));
    assertThat(connectedTarget()).isEqualTo("own");
    assertThat(connectedTarget()).isEqualTo("own");
    assertThat(readinessChecks).isEqualTo(2);
  }

  @Test
  void reportsEveryAttemptWhenNoManagerIsReachable() {
    dead.addAll(List.of("own", "b", "c"));
    assertThatThrownBy(connector::connect).hasMessage("own is dead; b is dead; c is dead");
    others = List.of();
    assertThatThrownBy(connector::connect).hasMessage("own is dead");
    dead.remove("own");
    assertThat(connectedTarget()).isEqualTo("own");
  }
}
