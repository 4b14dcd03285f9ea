package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.transport.PeerTransport;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Settings for a manager's store.
 *
 * @param self this manager's node ID
 * @param name this manager's display name, which is its hostname
 * @param raft the Raft storage and timing settings
 * @param peers the transport settings; their node ID must be the string form of {@code self}
 * @param commitTimeout the timeout for a commit; it should be longer than an election so that
 *     leader changes are transparent to users, and it is extended by {@link
 *     RaftSettings#extraTimeoutFor} for large commits
 * @param leaderWaitTimeout the maximum time that a commit waits while the cluster has no leader
 */
@Withers
public record StoreSettings(
    Id self,
    String name,
    RaftSettings raft,
    PeerTransport.Settings peers,
    Duration commitTimeout,
    Duration leaderWaitTimeout)
    implements StoreSettingsBuilder.With {
  /** Returns settings with the default timeouts. */
  public static StoreSettings defaults(Id self, Path directory, PeerTransport.Settings peers) {
    return new StoreSettings(
        self,
        self.toString(),
        RaftSettings.defaults(self.toString(), directory),
        peers,
        Duration.ofSeconds(8),
        Duration.ofSeconds(4));
  }
}
