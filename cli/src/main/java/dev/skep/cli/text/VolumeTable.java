package dev.skep.cli.text;

import dev.skep.api.wire.rest.VolumeView;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds the table of volumes, which has one row for each node that has a copy. */
public final class VolumeTable {
  private VolumeTable() {}

  /** Returns the table, with the rows in the given order. */
  public static TextTable of(List<VolumeView> volumes, Instant now) {
    TextTable table = TextTable.of("NAME", "NODE", "STATUS", "SIZE", "USED BY", "LAST BACKUP");
    for (VolumeView volume : volumes) {
      for (VolumeView.Copy copy : volume.copies()) {
        table.addRow(
            volume.name(),
            copy.node(),
            status(volume, copy, now),
            copy.sizeBytes() == null ? "-" : DockerFormat.bytes(copy.sizeBytes()),
            String.join(", ", copy.services()),
            lastBackup(volume, copy, now));
      }
    }
    return table;
  }

  /** A backup saves only the bound copy. */
  private static String lastBackup(VolumeView volume, VolumeView.Copy copy, Instant now) {
    VolumeView.@Nullable Snapshot last = volume.lastBackup();
    if (!volume.nodeId().isEmpty() && !copy.nodeId().equals(volume.nodeId())) {
      return "-";
    }
    return last == null
        ? "never"
        : HumanDuration.since(last.time(), now) + (last.onVolumeDisk() ? " (same disk)" : "");
  }

  private static boolean isFailover(VolumeView.Move move) {
    return move.phase().equals("fencing") || move.phase().equals("promoting");
  }

  private static String status(VolumeView volume, VolumeView.Copy copy, Instant now) {
    String status =
        volume.move() != null && copy.nodeId().equals(volume.nodeId())
            ? (isFailover(volume.move()) ? "failing over to " : "moving to ")
                + volume.move().node()
                + " ("
                + volume.move().phase()
                + ")"
            : copy.status();
    if (volume.standby() != null && status.equals("standby")) {
      status = StandbyFormatter.status(volume.standby(), copy.node(), now);
    } else if (volume.standby() != null
        && status.equals("bound")
        && volume.standby().capturedAt() == null) {
      status = "bound (not protected)";
    }
    if (!volume.hold().isEmpty()
        && (volume.nodeId().isEmpty() || copy.nodeId().equals(volume.nodeId()))) {
      status = volume.hold();
    }
    return copy.nodeState().equals("ready") ? status : status + " (node " + copy.nodeState() + ")";
  }
}
