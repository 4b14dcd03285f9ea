package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.wire.agent.SessionMessage;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** A session channel that records the sent messages and the close code. */
final class FakeChannel implements SessionChannel {
  final List<SessionMessage> sent = new CopyOnWriteArrayList<>();
  volatile Optional<SessionCloseCode> closeCode = Optional.empty();
  volatile boolean full;
  volatile Optional<Node.Tls> roots = Optional.empty();
  private final NodeIdentity peer;

  FakeChannel(Id node, Role role) {
    this.peer = new NodeIdentity(node, new Id(1, 1), role);
  }

  <M extends SessionMessage> List<M> sent(Class<M> type) {
    return sent.stream().filter(type::isInstance).map(type::cast).toList();
  }

  <M extends SessionMessage> M awaitMessage(Class<M> type, int index) {
    Eventually.holds(
        type.getSimpleName() + " " + index + " in " + sent, () -> sent(type).size() > index);
    return sent(type).get(index);
  }

  SessionCloseCode awaitClose() {
    return Eventually.present("the channel to close", () -> closeCode);
  }

  @Override
  public NodeIdentity peer() {
    return peer;
  }

  @Override
  public Optional<Node.Tls> roots() {
    return roots;
  }

  @Override
  public String remoteAddress() {
    return "10.0.0.9";
  }

  @Override
  public void send(SessionMessage message) {
    sent.add(message);
  }

  @Override
  public boolean isFull() {
    return full;
  }

  @Override
  public void close(SessionCloseCode reason) {
    if (closeCode.isEmpty()) {
      closeCode = Optional.of(reason);
    }
  }
}
