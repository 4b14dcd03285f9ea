package dev.skep.server.leader.image;

import dev.skep.agent.data.DataTicket;
import dev.skep.api.model.Node;
import dev.skep.server.cluster.data.DataTickets;
import dev.skep.server.leader.image.LayerTransfers.Layer;
import dev.skep.server.leader.image.LayerTransfers.Send;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A manager's authorization for one node to read some layers. Closing it stops the holders. */
final class LayerSenders implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LayerSenders.class);

  private final LayerStores stores;
  private final List<Thread> calls = new ArrayList<>();

  /** The first event: a holder's failure, or empty for the end of the receiver's call. */
  private final BlockingQueue<Optional<HolderException>> outcome = new ArrayBlockingQueue<>(1);

  /** Reports that the manager has lost its connection to a holder. */
  static final class HolderException extends IOException {
    private static final long serialVersionUID = 1L;

    /** The diff ID of one of the holder's layers. */
    final String layer;

    HolderException(String layer, Exception cause) {
      super(cause.getMessage(), cause);
      this.layer = layer;
    }
  }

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

  /** Runs the receiver's call, and cancels it if a holder that it may wait for is unreachable. */
  <T> T await(Callable<T> receiver) throws IOException, InterruptedException {
    try (TransferThread<T> call =
        TransferThread.start(() -> {
          try {
            return receiver.call();
          } finally {
            outcome.offer(Optional.empty());
          }
        })) {
      Optional<HolderException> failure = outcome.take();
      if (failure.isPresent()) {
        throw failure.get();
      }
      return call.await();
    }
  }

  private void send(Node holder, Send request) {
    try {
      stores.transfers(holder).send(request);
    } catch (IOException | InterruptedException e) {
      // The receiver may have caused any other failure, so its own result counts.
      if (ImageReplicator.isConnectionFailure(e)) {
        outcome.offer(Optional.of(new HolderException(request.digests().getFirst(), e)));
      }
      LOG.debug("node {} stopped serving layers: {}", holder.meta().name(), e.toString());
    }
  }

  @Override
  public void close() {
    calls.forEach(Thread::interrupt);
  }
}
