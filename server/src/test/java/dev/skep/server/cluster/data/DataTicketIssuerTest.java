package dev.skep.server.cluster.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.data.DataTicket;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.codec.ApiCodec;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DataTicketIssuerTest {
  private final Random random = new Random(1);
  private final InMemoryStore store =
      new InMemoryStore(Samples.id("leader"), InstantSource.system(), Runnable::run);

  @ParameterizedTest
  @CsvSource({
    "leader, w1, w2, true, follower leader",
    "leader, w1, w2, false, leader",
    "leader, w1, follower, false, follower leader",
    "leader, follower, leader, true, leader",
    "follower, w1, w2, true, follower",
    "follower, leader, w2, true, leader follower"
  })
  void prefersAnEndAndThenAFollower(
      String issuer, String first, String second, boolean reachable, String managers) {
    commit(new Mutation.RaiseFeatureLevel(FeatureLevel.DATA_CONNECTIONS));
    commit(new Mutation.Put(manager("leader", true)));
    commit(new Mutation.Put(manager("follower", reachable)));
    commit(new Mutation.Put(manager("demoted", true).withRole(Node.Role.WORKER)));
    commit(
        new Mutation.Put(
            manager("down", true).withStatus(new Node.Status(Node.State.DOWN, "", ""))));

    DataTickets.Pair pair = issue(issuer, first, second).orElseThrow();

    DataTicket ticket = pair.first();
    assertThat(ticket.managers())
        .extracting(ManagerAddress::address)
        .containsExactly(managers.split(" "));
    assertThat(ticket.peer()).isEqualTo(Samples.id(second));
    assertThat(pair.second())
        .isEqualTo(new DataTicket(ticket.token(), Samples.id(first), ticket.managers()));
    assertThat(pair.toString()).doesNotContain(ticket.token());
    assertThat(ApiCodec.decodeUntrusted(ApiCodec.encode(ticket), DataTicket.class))
        .isEqualTo(ticket);
  }

  @Test
  void ticketsRequireTheFeatureLevelAndTwoNodes() {
    assertThat(issue("leader", "w1", "w2")).isEmpty();
    commit(new Mutation.RaiseFeatureLevel(FeatureLevel.DATA_CONNECTIONS));
    assertThat(issue("leader", "w1", "w2")).isPresent();
    assertThat(issue("leader", "w1", "w1")).isEmpty();
  }

  private static Node manager(String name, boolean reachable) {
    Node node = Samples.node(name);
    return node.withRole(Node.Role.MANAGER)
        .withManager(new Node.Manager(name, name, reachable))
        .withDescription(node.description().withFeatureLevel(FeatureLevel.supported()));
  }

  private Optional<DataTickets.Pair> issue(String issuer, String first, String second) {
    return DataTicketIssuer.issue(
        store.state(),
        new ManagerAddress(Samples.id(issuer), issuer),
        Samples.id(first),
        Samples.id(second),
        random);
  }

  private void commit(Mutation mutation) {
    store.commit(Transaction.of(Id.random(random), List.of(mutation))).toCompletableFuture().join();
  }
}
