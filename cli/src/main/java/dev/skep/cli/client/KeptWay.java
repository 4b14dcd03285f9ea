package dev.skep.cli.client;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A way that keeps one connection to this host's daemon for the next request. Safe for any thread.
 */
final class KeptWay implements Way {
  private final Way way;
  private final AtomicReference<@Nullable UnixChannel> kept = new AtomicReference<>();

  KeptWay(Way way) {
    this.way = way;
  }

  @Override
  public DaemonChannel connect() {
    @Nullable UnixChannel channel = kept.getAndSet(null);
    if (channel != null && channel.isIdle()) {
      return channel;
    }
    close(channel);
    return way.connect();
  }

  @Override
  public boolean keeps(DaemonChannel channel) {
    return channel instanceof UnixChannel local && kept.compareAndSet(null, local);
  }

  @Override
  public void hangUp() {
    close(kept.getAndSet(null));
  }

  private static void close(@Nullable DaemonChannel channel) {
    if (channel != null) {
      channel.hangUp();
    }
  }

  @Override
  public String end() {
    return way.end();
  }
}
