package dev.skep.cli.command.image;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongConsumer;

/** Periodically reports the total number of bytes that were read in bulk. */
final class ProgressStream extends FilterInputStream {
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final InstantSource clock;
  private final LongConsumer listener;
  private Instant reportedAt;
  private long total;

  ProgressStream(InputStream source, InstantSource clock, LongConsumer listener) {
    super(source);
    this.clock = clock;
    this.listener = listener;
    reportedAt = clock.instant();
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    int count = in.read(buffer, offset, length);
    total += Math.max(0, count);
    Instant now = clock.instant();
    if (!now.isBefore(reportedAt.plus(INTERVAL))) {
      reportedAt = now;
      listener.accept(total);
    }
    return count;
  }
}
