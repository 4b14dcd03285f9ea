package dev.skep.cli.client;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A connector that keeps one connection to the daemon open for the next request. Thread-safe. */
final class KeepAliveConnector implements Connector {
  private final Connector delegate;
  private final AtomicReference<@Nullable DaemonChannel> idleChannel = new AtomicReference<>();

  KeepAliveConnector(Connector delegate) {
    this.delegate = delegate;
  }

  @Override
  public DaemonChannel connect() {
    @Nullable DaemonChannel channel = idleChannel.getAndSet(null);
    // Another thread may have failed over since the channel was opened.
    if (channel != null
        && delegate.allowsReuse()
        && channel.describeTarget().equals(delegate.describeTarget())
        && channel.isIdle()) {
      return channel;
    }
    close(channel);
    return delegate.connect();
  }

  @Override
  public boolean offerForReuse(DaemonChannel channel) {
    return idleChannel.compareAndSet(null, channel);
  }

  @Override
  public void disconnect() {
    close(idleChannel.getAndSet(null));
    delegate.disconnect();
  }

  private static void close(@Nullable DaemonChannel channel) {
    if (channel != null) {
      channel.disconnect();
    }
  }

  @Override
  public String describeTarget() {
    return delegate.describeTarget();
  }
}
