package dev.skep.manifests.convert;

import dev.skep.api.model.IsolationPolicy;
import dev.skep.manifests.tree.Fields;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Converts the {@code x-skep} settings of a service that control what happens to its tasks when
 * their node is disconnected from the managers.
 */
record IsolationConverter(Fields extension) {
  private static final Duration DEFAULT_STOP_AFTER = Duration.ofSeconds(30);
  private static final String KEEP = "keep";
  private static final String STOP = "stop";

  IsolationPolicy convert() {
    Duration lease = extension.duration("singleton_lease").orElse(IsolationPolicy.DEFAULT_LEASE);
    boolean singleton = extension.isSet("singleton");
    if (!singleton && isPresent("singleton_lease")) {
      extension.reject("singleton_lease", "'singleton_lease' requires 'singleton: true'");
    }
    return new IsolationPolicy(stopAfter(), singleton ? lease : null);
  }

  private @Nullable Duration stopAfter() {
    String policy = extension.text("disconnect");
    if (policy.equals(STOP)) {
      return extension.duration("disconnect_after").orElse(DEFAULT_STOP_AFTER);
    }
    if (!policy.isEmpty() && !policy.equals(KEEP)) {
      extension.reject(
          "disconnect", "'disconnect' must be one of keep, stop, not '" + policy + "'");
    } else if (isPresent("disconnect_after")) {
      extension.reject("disconnect_after", "'disconnect_after' requires 'disconnect: stop'");
    }
    return null;
  }

  private boolean isPresent(String key) {
    return !extension.text(key).isEmpty();
  }
}
