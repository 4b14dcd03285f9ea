package dev.skep.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.AccessToken;
import dev.skep.server.gateway.BrowserSessions.Session;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.flow.FlowControlHandler;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BrowserSessionsTest {
  private static final AccessToken ANN = new AccessToken("p".repeat(50), "a".repeat(25));
  private static final AccessToken BOB = new AccessToken("p".repeat(50), "b".repeat(25));

  private Instant now = Instant.EPOCH;
  private final BrowserSessions sessions = new BrowserSessions(() -> now, new SecureRandom());

  @Test
  void expiryEndsASessionAndClosesItsConnections() {
    Session session = sessions.start(ANN, "token:ann");
    EmbeddedChannel stream = new EmbeddedChannel(new FlowControlHandler());
    assertThat(sessions.attach(session, stream)).isTrue();
    now = now.plus(BrowserSessions.TTL).minusSeconds(1);
    sessions.endInvalid(_ -> true);
    assertThat(sessions.find(session.cookie())).contains(session);

    now = now.plusSeconds(1);
    assertThat(sessions.find(session.cookie())).isEmpty();
    sessions.endInvalid(_ -> true);
    stream.runPendingTasks();

    assertThat(stream.isOpen()).isFalse();
    assertThat(sessions.attach(session, new EmbeddedChannel())).isFalse();
  }

  @Test
  void tooManySessionsEndOnlyTheOldestOfTheSameToken() {
    Session bob = sessions.start(BOB, "token:bob");
    List<Session> ann =
        Stream.generate(() -> sessions.start(ANN, "token:ann"))
            .limit(BrowserSessions.MAX_PER_TOKEN + 1)
            .toList();

    assertThat(ann)
        .filteredOn(session -> sessions.find(session.cookie()).isEmpty())
        .containsExactly(ann.getFirst());
    assertThat(sessions.find(bob.cookie())).isPresent();
  }

  @Test
  void sessionsOfARevokedTokenAreDiscarded() {
    Session ann = sessions.start(ANN, "token:ann");
    Session bob = sessions.start(BOB, "token:bob");

    sessions.endInvalid(BOB.id()::equals);

    assertThat(sessions.find(ann.cookie())).isEmpty();
    assertThat(sessions.find(bob.cookie())).isPresent();
  }
}
