package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The cluster's unlock key.
 *
 * @param key the key, or an empty string if autolock is off
 * @param unreachableManagers the hostnames of the managers that the leader cannot reach; they keep
 *     their previous key, or no key, until they reconnect
 */
public record UnlockKeyView(String key, List<String> unreachableManagers) {
  public UnlockKeyView {
    key = Immutable.string(key);
    unreachableManagers = Immutable.list(unreachableManagers);
  }

  /** Returns a description that omits the key. */
  @Override
  public String toString() {
    return "UnlockKeyView" + unreachableManagers;
  }

  /**
   * A request that contains an unlock key.
   *
   * @param key (required) {@code SWMKEY-1-}, followed by 32 random bytes in base64 without padding
   */
  public record Request(String key) {
    public Request {
      key = Immutable.string(key);
    }

    /** Returns a description that omits the key. */
    @Override
    public String toString() {
      return "UnlockKeyView.Request";
    }
  }
}
