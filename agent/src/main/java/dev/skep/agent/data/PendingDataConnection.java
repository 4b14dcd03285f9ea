package dev.skep.agent.data;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Opens a data connection in the background while a node prepares its transfer. Thread-safe. */
public final class PendingDataConnection implements AutoCloseable {
  private final CompletableFuture<DataConnection> connection = new CompletableFuture<>();
  private final Thread opener;

  /** Starts to open the ticket, without blocking. */
  public PendingDataConnection(DataConnector connector, DataTicket ticket) {
    opener =
        Thread.ofPlatform().daemon().name("skep-data-open").start(() -> open(connector, ticket));
  }

  private void open(DataConnector connector, DataTicket ticket) {
    try {
      DataConnection opened = connector.open(ticket);
      if (!connection.complete(opened)) {
        opened.close();
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      connection.completeExceptionally(e);
    }
  }

  /**
   * Waits for the connection.
   *
   * @throws InterruptedIOException if the thread is interrupted
   * @throws IOException if the connection cannot be opened, or this object was closed first
   */
  public DataConnection await() throws IOException {
    try {
      return connection.get();
    } catch (ExecutionException e) {
      Throwable cause = connection.exceptionNow();
      throw new IOException(Objects.requireNonNullElseGet(cause.getMessage(), cause::toString), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the transfer was canceled");
    }
  }

  /** Closes the connection, or cancels the attempt to open it. */
  @Override
  public void close() {
    if (connection.completeExceptionally(new IOException("the transfer was canceled"))) {
      opener.interrupt();
    } else if (!connection.isCompletedExceptionally()) {
      connection.join().close();
    }
  }
}
