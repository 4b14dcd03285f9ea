package dev.skep.server.daemon;

import java.nio.file.Path;
import java.util.List;

/**
 * Runs skepd during release packaging so that the JVM can record which classes it loads. This run
 * does not modify the host's network or read the host's settings.
 */
public final class DaemonAotTrainingRun {
  private DaemonAotTrainingRun() {}

  /** Runs the daemon until it receives a termination signal. Accepts the same flags as skepd. */
  public static void main(String[] arguments) throws StartupException {
    Settings settings = Settings.read(List.of(arguments), Path.of("/nonexistent"));
    Skepd.installNativeCryptography();
    Skepd.serve(new Daemon(settings, _ -> HostNetwork.none()), settings);
  }
}
