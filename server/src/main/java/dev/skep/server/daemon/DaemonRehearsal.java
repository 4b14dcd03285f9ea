package dev.skep.server.daemon;

import java.nio.file.Path;
import java.util.List;

/**
 * skepd as it runs while a release is packaged, when the JVM notes which classes it loads. It
 * leaves the host's network alone, and does not read the host's settings.
 */
public final class DaemonRehearsal {
  private DaemonRehearsal() {}

  /** Runs until a signal ends it; takes skepd's flags. */
  public static void main(String[] arguments) throws StartException {
    Settings settings = Settings.read(List.of(arguments), Path.of("/nonexistent"));
    Skepd.serve(new Daemon(settings, _ -> HostNetwork.none()));
  }
}
