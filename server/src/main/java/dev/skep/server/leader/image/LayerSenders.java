package dev.skep.server.leader.image;

import dev.skep.agent.data.DataTicket;
import dev.skep.api.model.Node;
import dev.skep.server.cluster.data.DataTickets;
import dev.skep.server.leader.image.LayerTransfers.Layer;
import dev.skep.server.leader.image.LayerTransfers.Send;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A manager's authorization for one node to read some layers. Closing it stops the holders. */
final class LayerSenders implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LayerSenders.class);

  private final LayerStores stores;
  private final List<Thread> calls = new ArrayList<>();

  LayerSenders(LayerStores stores) {
    this.stores = stores;
  }

  /** Lets the holders serve their layers, and returns the receiver's ticket for each other node. */
  List<DataTicket> start(List<Layer> layers, Node receiver) throws IOException {
    List<DataTicket> tickets = new ArrayList<>();
    for (List<Layer> group :
        layers.stream().collect(Collectors.groupingBy(Layer::holder)).values()) {
      Node holder = stores.holderOf(group.getFirst());
      if (!holder.id().equals(receiver.id())) {
        DataTickets.Pair pair = stores.authorize(holder, receiver);
        Send request =
            new Send(pair.first(), group.stream().map(it -> it.blob().digest()).toList());
        calls.add(Thread.startVirtualThread(() -> send(holder, request)));
        tickets.add(pair.second());
      }
    }
    return tickets;
  }

  private void send(Node holder, Send request) {
    try {
      stores.transfers(holder).send(request);
    } catch (IOException | InterruptedException e) {
      // The receiver reports the failure if it needed a layer.
      LOG.debug("node {} stopped serving layers: {}", holder.meta().name(), e.toString());
    }
  }

  @Override
  public void close() {
    calls.forEach(Thread::interrupt);
  }
}
