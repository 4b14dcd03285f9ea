package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The disks and certificates of a node, which are not part of the cluster state.
 *
 * @param disks the filesystems that the node could measure
 * @param certificates the node certificate and the root CA certificate
 * @param imageSpace the space for further images, or null if it is unknown or not limited
 * @param dashboard the status of the dashboard, or null unless this node is to serve it
 * @param hostname the host's own name, which can differ from the node's; empty in skep 0.1
 * @param addressProblem the advertised address that the host has lost and the remedy, or empty
 * @param historyWarnings the recent problems of the node's metric history, with their remedies
 */
public record NodeStatusView(
    List<Disk> disks,
    List<Certificate> certificates,
    @Nullable ImageSpaceView imageSpace,
    @Nullable DashboardView dashboard,
    String hostname,
    String addressProblem,
    List<String> historyWarnings) {
  public NodeStatusView {
    disks = Immutable.list(disks);
    certificates = Immutable.list(certificates);
    hostname = Immutable.string(hostname);
    addressProblem = Immutable.string(addressProblem);
    historyWarnings = Immutable.list(historyWarnings);
  }

  /**
   * The usage of a filesystem.
   *
   * @param node the node's hostname
   * @param name {@code state} for skep's data directory, or {@code images} for the engine's images
   * @param usedPercent the used space as a percentage, as {@code df} reports it
   * @param freeBytes the available space, in bytes
   */
  public record Disk(String node, String name, int usedPercent, long freeBytes) {}

  /**
   * The validity period of a certificate.
   *
   * @param node the node's hostname
   * @param name {@code node} or {@code root}
   * @param notBefore the start of the validity period
   * @param notAfter the expiry time
   */
  public record Certificate(String node, String name, Instant notBefore, Instant notAfter) {}
}
