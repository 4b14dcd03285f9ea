package dev.skep.cli.client;

import java.io.IOException;
import java.time.Duration;

/** Changes the read timeout of another connector's connections, and prevents their reuse. */
record TimeoutConnector(Connector delegate, Duration timeout) implements Connector {
  @Override
  public DaemonChannel connect() {
    DaemonChannel channel = delegate.connect();
    try {
      channel.setTimeout(timeout);
      return channel;
    } catch (IOException e) {
      channel.disconnect();
      throw channel.failure(e);
    }
  }

  @Override
  public void disconnect() {
    delegate.disconnect();
  }

  @Override
  public String describeTarget() {
    return delegate.describeTarget();
  }
}
