package dev.skep.server.leader.volume;

import dev.skep.agent.transfer.TransferLink;
import dev.skep.agent.transfer.TransferMessage;
import dev.skep.agent.transfer.TransferMessage.Accepted;
import dev.skep.agent.transfer.TransferMessage.Copied;
import dev.skep.agent.transfer.TransferMessage.Failure;
import dev.skep.agent.transfer.TransferMessage.Heartbeat;
import dev.skep.agent.transfer.TransferMessage.Measure;
import dev.skep.agent.transfer.TransferMessage.PassDone;
import dev.skep.agent.transfer.TransferMessage.PeerLost;
import dev.skep.agent.transfer.TransferMessage.Receive;
import dev.skep.agent.transfer.TransferMessage.RoundTooLarge;
import dev.skep.agent.transfer.TransferMessage.Send;
import dev.skep.agent.transfer.TransferMessage.Usage;
import dev.skep.api.Id;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.util.Futures;
import dev.skep.server.cluster.data.DataTickets;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Copies volumes with the nodes' rsync. It connects to both nodes, gives each one its role, and
 * authorizes a data connection between them. It does not trust either node.
 *
 * <p>Nodes of version 0.1.0 have no data connections, so it relays the data at feature level 1.
 */
public final class RsyncTransfer implements VolumeTransfer {
  /** A node sends several heartbeats a second. Opening a tunnel can take up to 15 seconds. */
  private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(30);

  private static final int MAX_MESSAGE_CHARACTERS = 1_000;

  private final Function<Id, CompletionStage<SocketAddress>> addresses;
  private final Function<Id, String> names;
  private final FencingTokens tokens;
  private final DataTickets tickets;

  /**
   * Creates the transfer.
   *
   * @param addresses returns the local socket that leads to a node's transfer server
   * @param names returns the name of a node for messages
   */
  public RsyncTransfer(
      Function<Id, CompletionStage<SocketAddress>> addresses,
      Function<Id, String> names,
      FencingTokens tokens,
      DataTickets tickets) {
    this.addresses = addresses;
    this.names = names;
    this.tokens = tokens;
    this.tickets = tickets;
  }

  @Override
  public Result copy(Request request, Consumer<Progress> onProgress) throws InterruptedException {
    boolean live = request.pass() == Pass.LIVE;
    return pass(
        request.source(),
        new Send(request.volume(), live, request.bytesPerSecond(), null),
        request.target(),
        new Receive(
            request.volume(),
            request.copy(),
            tokens.forMove(request.term(), request.volume(), request.target()),
            live,
            request.bytesPerSecond() > 0,
            request.keep().orElse(null),
            null),
        onProgress);
  }

  FencingTokens tokens() {
    return tokens;
  }

  Result pass(
      Id sourceNode, Send send, Id targetNode, Receive receive, Consumer<Progress> onProgress)
      throws InterruptedException {
    long start = System.nanoTime();
    CompletableFuture<PassDone> done = new CompletableFuture<>();
    CompletableFuture<Boolean> accepted = done.handle((_, _) -> false);
    Reports reports = new Reports(onProgress, done);
    Optional<DataTickets.Pair> pair = tickets.issue(sourceNode, targetNode);
    boolean relays = pair.isEmpty();
    try (Peer source = new Peer(sourceNode, done);
        Peer target = new Peer(targetNode, done)) {
      // The requests precede all relayed frames, and a node accepts only one request.
      source.send(relays ? send : send.withTicket(pair.get().first()));
      target.send(relays ? receive : receive.withTicket(pair.get().second()));
      source.read((frame, message) -> {
        if (message instanceof Copied copied) {
          reports.fromSource(copied);
        } else if (!relays) {
          throw source.dataFailure(message, target);
        } else if (accepted.join()) {
          target.forward(frame);
        }
      });
      target.read((frame, message) -> {
        if (message instanceof PassDone result) {
          done.complete(result);
        } else if (message instanceof Accepted) {
          if (accepted.complete(true) && !relays) {
            target.send(message);
          }
        } else if (message instanceof RoundTooLarge(String shortage)) {
          throw new VolumeException(
              ReasonCode.STANDBY_DISK_FULL.of(target.name, sanitize(shortage)));
        } else if (message instanceof Copied copied) {
          reports.fromTarget(copied);
        } else if (!relays) {
          throw target.dataFailure(message, source);
        } else {
          source.forward(frame);
        }
      });
      PassDone result = await(done, !relays, source, target);
      long changedBytes = Math.max(0, result.changedBytes());
      long sentBytes = relays ? source.streamedBytes.get() : Math.max(0, result.receivedBytes());
      source.stop(target);
      onProgress.accept(new Progress(changedBytes, changedBytes, 0));
      return new Result(changedBytes, sentBytes, Duration.ofNanos(System.nanoTime() - start));
    } finally {
      accepted.complete(false);
    }
  }

  @Override
  public Space measure(String volume, Id source, Id target) throws InterruptedException {
    // The target responds faster, so it reports a missing rsync early.
    Usage copy = call(target, new Measure(volume, false), Usage.class);
    Usage original = call(source, new Measure(volume, true), Usage.class);
    if (!original.rootOwner().equals(copy.rootOwner())) {
      throw new VolumeException(
          ("the copy of volume %s would have other owners, because the root user of containers is"
                  + " %s on node %s and %s on node %s; choose a node whose engine has the same"
                  + " userns-remap setting and subordinate IDs")
              .formatted(
                  volume,
                  sanitize(original.rootOwner()),
                  names.apply(source),
                  sanitize(copy.rootOwner()),
                  names.apply(target)),
          false);
    }
    return new Space(
        Math.max(0, original.usedBytes() - Math.max(0, copy.usedBytes())),
        Math.max(0, copy.availableBytes()));
  }

  /** Sends a request to one node, and returns the response. */
  <T extends TransferMessage> T call(Id node, TransferMessage request, Class<T> type)
      throws InterruptedException {
    CompletableFuture<T> response = new CompletableFuture<>();
    try (Peer peer = new Peer(node, response)) {
      peer.send(request);
      peer.read((_, message) -> {
        if (!type.isInstance(message)) {
          throw new ProtocolException("received an unexpected response");
        }
        response.complete(type.cast(message));
      });
      return await(response, /* renewsLeases= */ false, peer);
    }
  }

  private static <T> T await(CompletableFuture<T> outcome, boolean renewsLeases, Peer... peers)
      throws InterruptedException {
    while (true) {
      try {
        return outcome.get(1, TimeUnit.SECONDS);
      } catch (ExecutionException e) {
        throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
      } catch (TimeoutException _) {
        for (Peer peer : peers) {
          peer.checkSilence();
          if (renewsLeases) {
            peer.send(new Heartbeat());
          }
        }
      }
    }
  }

  /** Combines the progress of both nodes until the pass has ended. */
  private static final class Reports {
    private final Consumer<Progress> onProgress;
    private final CompletableFuture<?> outcome;
    private Copied source = new Copied(0, 0, 0);
    private long targetCheckedBytes;

    Reports(Consumer<Progress> onProgress, CompletableFuture<?> outcome) {
      this.onProgress = onProgress;
      this.outcome = outcome;
    }

    synchronized void fromSource(Copied copied) {
      source = copied;
      publish();
    }

    synchronized void fromTarget(Copied copied) {
      targetCheckedBytes = copied.checkedBytes();
      publish();
    }

    private void publish() {
      if (!outcome.isDone()) {
        onProgress.accept(
            new Progress(
                Math.max(0, source.doneBytes()),
                Math.max(0, source.totalBytes()),
                source.checkedBytes() + targetCheckedBytes));
      }
    }
  }

  private interface FrameHandler {
    /** Handles a frame, whose message is null if it is a part of a stream. */
    void handle(TransferLink.Frame frame, @Nullable TransferMessage message)
        throws ProtocolException;
  }

  /** The connection to one node. Its first failure completes the outcome. */
  private final class Peer implements AutoCloseable {
    private final String name;
    private final CompletableFuture<?> outcome;
    private final TransferLink link;
    private final AtomicLong streamedBytes = new AtomicLong();
    private @Nullable Thread reader;

    /** The time at which the current read began, or null while the other node delays this one. */
    private volatile @Nullable Long readingSince;

    Peer(Id node, CompletableFuture<?> outcome) throws InterruptedException {
      this.name = names.apply(node);
      this.outcome = outcome;
      try {
        this.link = TransferLink.connect(addresses.apply(node).toCompletableFuture().get());
      } catch (ExecutionException e) {
        throw new VolumeException(String.valueOf(Futures.unwrap(e).getMessage()), true);
      } catch (IOException e) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        throw failure("cannot connect to its daemon: " + e.getMessage(), true);
      }
    }

    void send(TransferMessage request) {
      try {
        link.send(request);
      } catch (IOException _) {
        // The reader reports the failure, along with any reason that the node has sent.
      }
    }

    void forward(TransferLink.Frame frame) {
      try {
        link.send(frame);
      } catch (IOException _) {
        // The reader reports the failure, along with any reason that the node has sent.
      }
    }

    void read(FrameHandler handler) {
      reader = Thread.startVirtualThread(() -> outcome.completeExceptionally(readAll(handler)));
    }

    private RuntimeException readAll(FrameHandler handler) {
      try {
        while (true) {
          readingSince = System.nanoTime();
          TransferLink.Frame frame = link.read();
          readingSince = null;
          TransferMessage message = frame.isStream() ? null : frame.message();
          if (message instanceof Failure(String problem)) {
            return failure(problem, false);
          } else if (!(message instanceof Heartbeat)) {
            streamedBytes.addAndGet(frame.size());
            handler.handle(frame, message);
          }
        }
      } catch (ConnectException e) {
        return new VolumeException(sanitize(String.valueOf(e.getMessage())), true);
      } catch (ProtocolException e) {
        return failure(String.valueOf(e.getMessage()), false);
      } catch (IOException _) {
        return failure("the connection was lost during the copy", true);
      } catch (RuntimeException e) {
        return e;
      }
    }

    void checkSilence() {
      Long since = readingSince;
      if (since != null && System.nanoTime() - since > SILENCE_TIMEOUT.toNanos()) {
        throw failure("it has not responded for " + SILENCE_TIMEOUT.toSeconds() + " s", true);
      }
    }

    /** Returns the failure for a frame that does not belong to a successful pass. */
    VolumeException dataFailure(@Nullable TransferMessage message, Peer other) {
      return message instanceof PeerLost(String cause)
          ? new VolumeException(
              "the data connection between nodes %s and %s failed: %s"
                  .formatted(name, other.name, sanitize(cause)),
              true)
          : failure("received an unexpected response", false);
    }

    private VolumeException failure(String problem, boolean unreachable) {
      return new VolumeException("node " + name + ": " + sanitize(problem), unreachable);
    }

    /** Closes both connections, and waits until this node's handler has returned. */
    void stop(Peer other) throws InterruptedException {
      other.link.close();
      link.close();
      if (reader != null) {
        reader.join();
      }
    }

    @Override
    public void close() {
      link.close();
    }
  }

  /** Returns the name of a node for messages. */
  String nameOf(Id node) {
    return names.apply(node);
  }

  /** Shortens a message of a node, and replaces its control characters. */
  static String sanitize(String message) {
    return message
        .substring(0, Math.min(message.length(), MAX_MESSAGE_CHARACTERS))
        .replaceAll("\\p{Cc}", "?");
  }
}
