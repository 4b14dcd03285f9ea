package dev.skep.cli.text;

import dev.skep.api.wire.rest.StandbyView;
import dev.skep.api.wire.rest.VolumeView;
import java.time.Instant;
import java.util.List;

/** Formats the standby copies of volumes. */
public final class StandbyFormatter {
  private StandbyFormatter() {}

  /**
   * Returns a section for each volume that has a standby. Each starts with an empty line and ends
   * with a newline.
   */
  public static String describe(List<VolumeView> volumes, Instant now) {
    StringBuilder text = new StringBuilder();
    for (VolumeView volume : volumes) {
      if (volume.standby() != null) {
        text.append(describe(volume.name(), volume.standby(), now));
      }
    }
    return text.toString();
  }

  private static String describe(String volume, StandbyView standby, Instant now) {
    LineBuilder out = new LineBuilder();
    out.add("\nStandby of volume " + volume + ":");
    out.add(" Health:\t" + HealthFormatter.line(standby.health()));
    out.addIf(!standby.node().isEmpty(), " Node:\t\t" + standby.node());
    out.addIf(!standby.target().equals(standby.node()), " Next node:\t" + next(standby));
    if (standby.capturedAt() != null) {
      out.add(" Captured:\t" + HumanDuration.since(standby.capturedAt(), now));
      out.add(" Last pause:\t" + standby.pauseMillis() + "ms");
    }
    out.add(
        " Skipped:\t"
            + standby.skippedRounds()
            + (standby.skippedRounds() == 1 ? " round" : " rounds"));
    if (standby.problem() != null && !standby.stale()) {
      out.add(" Last round:\t" + standby.problem().message());
    }
    return out.text();
  }

  private static String next(StandbyView standby) {
    return standby.target().isEmpty() ? "none" : standby.target();
  }

  /** Returns the status of a standby copy on a node, with its age and the last pause. */
  static String status(StandbyView standby, String node, Instant now) {
    if (standby.capturedAt() == null || !standby.node().equals(node)) {
      return "standby (no complete copy)";
    }
    return "%s (%s, pause %dms)"
        .formatted(
            standby.stale() ? "stale standby" : "standby",
            HumanDuration.since(standby.capturedAt(), now),
            standby.pauseMillis());
  }
}
