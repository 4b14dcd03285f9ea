package dev.skep.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Token;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TokenConnectionsTest {
  private final TokenConnections connections = new TokenConnections(_ -> true, 1);
  private final EmbeddedChannel first = new EmbeddedChannel();
  private final EmbeddedChannel second = new EmbeddedChannel();

  private static Token token(int id) {
    return new Token(Metadata.of(new Id(0, id), "t", Map.of()), Access.VIEWER, "", "", "", null);
  }

  @Test
  void connectionCountsAgainstItsTokenUntilItCloses() {
    assertThat(connections.bind(first, token(1))).isTrue();
    assertThat(connections.bind(first, token(1))).isTrue();
    assertThat(connections.bind(second, token(1))).isFalse();

    first.close();

    assertThat(connections.bind(second, token(1))).isTrue();
  }

  @Test
  void connectionCountsOnlyAgainstItsLatestToken() {
    connections.bind(first, token(1));
    connections.bind(first, token(2));

    assertThat(connections.bind(second, token(1))).isTrue();
    first.close();
    assertThat(connections.bind(new EmbeddedChannel(), token(1))).isFalse();
  }
}
