package dev.skep.agent;

import dev.skep.agent.runtime.RuntimeFailure;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether the container runtime is reachable. Each change is logged once, regardless of how
 * many calls fail.
 */
final class RuntimeReachability {
  private static final Logger LOG = LoggerFactory.getLogger(RuntimeReachability.class);

  private volatile @Nullable String problem;

  /**
   * Returns why the runtime is unreachable, including a suggested fix, or empty if it is reachable.
   */
  Optional<String> problem() {
    return Optional.ofNullable(problem);
  }

  void recordSuccess() {
    if (problem != null) {
      synchronized (this) {
        if (problem != null) {
          LOG.info("the Docker Engine is reachable again");
          problem = null;
        }
      }
    }
  }

  synchronized void recordFailure(RuntimeFailure failure) {
    LOG.debug("container runtime call failed", failure);
    if (!Objects.equals(problem, failure.message())) {
      LOG.warn("{}", failure.message());
      problem = failure.message();
    }
  }
}
