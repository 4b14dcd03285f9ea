package dev.skep.server.daemon;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs code in the background so that the JVM has loaded and linked it before a user waits for it.
 * The class cache cannot do this work, because it holds neither serializers nor call sites.
 */
final class WarmUp {
  /** Lets the node open its session first. */
  private static final Duration DELAY = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

  private WarmUp() {}

  /** Runs the code after a short delay. It must have no side effects, and cannot be canceled. */
  static void schedule(Runnable code) {
    // A virtual thread would occupy a carrier thread, because the code never blocks.
    Thread.ofPlatform()
        .name("skep-warm-up")
        .daemon()
        .start(() -> {
          try {
            Thread.sleep(DELAY);
            code.run();
          } catch (InterruptedException | RuntimeException e) {
            LOG.warn("the warm-up failed, so the first deployment may be slower", e);
          }
        });
  }
}
