package dev.skep.cli.text;

import dev.skep.api.wire.rest.VolumeView;
import java.util.List;

/** Builds the table of volumes, which has one row for each node that has a copy. */
public final class VolumeTable {
  private VolumeTable() {}

  /** Returns the table, with the rows in the given order. */
  public static TextTable of(List<VolumeView> volumes) {
    TextTable table = TextTable.of("NAME", "NODE", "STATUS", "SIZE", "USED BY");
    for (VolumeView volume : volumes) {
      for (VolumeView.Copy copy : volume.copies()) {
        table.addRow(
            volume.name(),
            copy.node(),
            status(volume, copy),
            copy.sizeBytes() == null ? "-" : DockerFormat.bytes(copy.sizeBytes()),
            String.join(", ", copy.services()));
      }
    }
    return table;
  }

  private static String status(VolumeView volume, VolumeView.Copy copy) {
    String status =
        volume.move() != null && copy.nodeId().equals(volume.nodeId())
            ? "moving to " + volume.move().node()
            : copy.status();
    if (!volume.hold().isEmpty()
        && (volume.nodeId().isEmpty() || copy.nodeId().equals(volume.nodeId()))) {
      status = volume.hold();
    }
    return copy.nodeState().equals("ready") ? status : status + " (node " + copy.nodeState() + ")";
  }
}
