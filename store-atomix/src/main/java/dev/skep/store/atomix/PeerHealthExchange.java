package dev.skep.store.atomix;

import dev.skep.store.atomix.raft.MemberStatus;
import dev.skep.store.atomix.transport.PeerTransport;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges health status directly between managers, without involving a leader. Both the request
 * and the response carry the sender's alarm, if it has one. Managers exchange their status when a
 * request is waiting for a leader, and continuously while any manager has an alarm.
 */
final class PeerHealthExchange {
  private static final Logger LOG = LoggerFactory.getLogger(PeerHealthExchange.class);

  private final PeerTransport transport;
  private final Supplier<List<MemberStatus>> members;
  private final ManagerAlarms alarms;
  private final Consumer<String> onBlocked;
  private final QuorumProbe quorumProbe;

  /**
   * Creates the exchange and registers its request handler.
   *
   * @param members supplies the managers in the current Raft configuration
   * @param onBlocked called repeatedly with the reason while this manager cannot commit
   */
  PeerHealthExchange(
      PeerTransport transport,
      Supplier<List<MemberStatus>> members,
      ManagerAlarms alarms,
      Consumer<String> onBlocked) {
    this.transport = transport;
    this.members = members;
    this.alarms = alarms;
    this.onBlocked = onBlocked;
    this.quorumProbe =
        new QuorumProbe(
            members,
            transport.nodeId(),
            () -> alarms.localAlarm().isEmpty(),
            this::sendHealthCheck,
            transport::isListening,
            QuorumProbe.GRACE_PERIOD,
            QuorumProbe.PROBE_TIMEOUT);
    transport.registerHandler(PeerRequest.HEALTH_CHECK, this::handleHealthCheck);
  }

  /** Returns the probe that determines whether a quorum of healthy managers is available. */
  QuorumProbe quorumProbe() {
    return quorumProbe;
  }

  private CompletableFuture<byte[]> sendHealthCheck(String peer) {
    return transport
        .request(
            peer, PeerRequest.HEALTH_CHECK, alarms.encodeLocalAlarm(), QuorumProbe.PROBE_TIMEOUT)
        .whenComplete((encodedAlarm, error) -> {
          if (error == null) {
            alarms.recordPeerStatus(peer, encodedAlarm);
          }
        });
  }

  private CompletableFuture<byte[]> handleHealthCheck(String peer, byte[] encodedAlarm) {
    alarms.recordPeerStatus(peer, encodedAlarm);
    return CompletableFuture.completedFuture(alarms.encodeLocalAlarm());
  }

  /** Updates the alarms and probes the other managers if necessary. Must be called periodically. */
  void checkAlarms() {
    try {
      if (alarms.refresh(members.get().stream().map(MemberStatus::id).toList())) {
        quorumProbe.hasHealthyQuorum().thenAccept(this::onProbeResult);
      }
    } catch (RuntimeException e) {
      // An uncaught exception would cancel the periodic task.
      LOG.error("failed to check manager alarms", e);
    }
  }

  private void onProbeResult(boolean hasHealthyQuorum) {
    alarms.setHealthyQuorum(hasHealthyQuorum);
    alarms.commitBlockingReason().ifPresent(onBlocked);
  }
}
