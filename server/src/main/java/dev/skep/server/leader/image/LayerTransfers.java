package dev.skep.server.leader.image;

import dev.skep.agent.data.DataTicket;
import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.value.Immutable;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The transfers that a node performs at a manager's request. Their layers travel over data
 * connections. Each call blocks until its transfer has ended, and an interrupt cancels it.
 */
public interface LayerTransfers {
  /** Serves blobs from the node's store until the peer disconnects. */
  void send(Send request) throws IOException, InterruptedException;

  /** Adds a blob to the node's store, with the guarantees of {@link LayerStore#write}. */
  void receive(Receive request) throws IOException, InterruptedException;

  /** Loads an image into the node's engine. */
  LoadResult load(Load request) throws IOException, InterruptedException;

  /** Reports that a data connection has failed, so that a repeated transfer can succeed. */
  final class ConnectionLostException extends IOException {
    private static final long serialVersionUID = 1L;

    ConnectionLostException(Throwable cause) {
      super(Objects.requireNonNullElse(cause.getMessage(), "the connection ended early"), cause);
    }
  }

  /**
   * A request to serve blobs.
   *
   * @param digests the blobs that the peer may read, once each
   */
  record Send(DataTicket ticket, List<String> digests) {
    public Send {
      digests = Immutable.list(digests);
    }
  }

  /**
   * A request to store a blob.
   *
   * @param layer the peer's copy, or null if the peer is a manager that is still receiving the
   *     upload, and describes the blob after its content
   */
  record Receive(DataTicket ticket, LayerStore.Client client, @Nullable Layer layer) {}

  /**
   * One node's copy of a layer.
   *
   * @param trusted whether a manager has the same description, so that the stored digest proves the
   *     diff ID
   */
  record Layer(Id holder, Blob blob, boolean trusted) {}

  /**
   * The plan for one attempt to load an image.
   *
   * @param node the node that loads the image
   * @param config the configuration in Base64
   * @param layers all layers, from the base to the top
   * @param partial whether to omit the layers that the engine has
   * @param builds the images that probably have some of the layers, newest first
   * @param tickets one ticket for each holder other than the node itself
   */
  record Load(
      Id node,
      String image,
      String config,
      List<Layer> layers,
      boolean partial,
      List<String> builds,
      List<DataTicket> tickets) {
    public Load {
      layers = Immutable.list(layers);
      builds = Immutable.list(builds);
      tickets = Immutable.list(tickets);
    }

    Load withTickets(List<DataTicket> issued) {
      return new Load(node, image, config, layers, partial, builds, issued);
    }
  }

  /**
   * The result of a load, which can come from a compromised worker.
   *
   * @param present the number of layers that were omitted
   * @param layer the diff ID that a holder failed to deliver, or an empty string
   * @param error the cause of the failure, or an empty string
   */
  record LoadResult(Outcome outcome, int present, String layer, String error) {
    public LoadResult {
      layer = Immutable.string(layer);
      error = Task.Status.sanitize(Immutable.string(error));
    }

    /** How a load ended. */
    public enum Outcome {
      LOADED,
      NO_SPACE,
      HOLDER_FAILED,
      ENGINE_FAILED
    }
  }
}
