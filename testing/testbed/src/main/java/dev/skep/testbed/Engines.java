package dev.skep.testbed;

import dev.skep.testbed.process.TestBedException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Selects the Docker Engine versions that a test bed's hosts run. */
public enum Engines {
  /** No Docker Engine runs on the hosts. */
  NONE,
  /** The engine that is installed on this machine. */
  INSTALLED,
  /**
   * The latest engine from Debian sid. It is downloaded on first use and refreshed about weekly,
   * without changing this machine's installed packages.
   */
  NEWEST,
  /** Alternating engines: the installed one on node-1, the latest on node-2, and so on. */
  MIXED,

  /**
   * The latest engine from Debian sid, configured with the defaults of Docker Engine 29: the
   * containerd image store, API 1.44 as the minimum, and a soft limit of 1,024 open files.
   */
  LIKE_29,

  /** Like {@link #MIXED}, except that node-2 runs the engine of {@link #LIKE_29}. */
  MIXED_29;

  /** The system property that selects the engines for a test run. */
  public static final String PROPERTY = "skep.testbed.engines";

  /**
   * Returns the selection given in lowercase by the system property {@value #PROPERTY}, or the
   * given default if it is not set.
   *
   * @throws TestBedException if the property has an invalid value
   */
  public static Engines configuredOr(Engines defaultValue) {
    String configured = System.getProperty(PROPERTY, "");
    return configured.isEmpty() ? defaultValue : parse(configured);
  }

  /**
   * Returns a directory with the latest engine and its libraries, which has the layout of /usr.
   *
   * @throws TestBedException if the download fails
   */
  public static Path latestFiles(TestBed bed) {
    return SidPackages.ENGINE.get(Path.of(bed.script("sid.sh")));
  }

  static Engines parse(String label) {
    return Stream.of(values())
        .filter(candidate -> candidate.label().equals(label))
        .findFirst()
        .orElseThrow(() ->
            new TestBedException(
                "invalid engines value \"%s\": must be one of %s"
                    .formatted(
                        label,
                        Stream.of(values())
                            .map(Engines::label)
                            .collect(Collectors.joining(", ")))));
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns whether the host with the given number, counting from 1, runs the latest engine. */
  boolean usesNewest(int host) {
    return switch (this) {
      case NONE, INSTALLED -> false;
      case NEWEST, LIKE_29 -> true;
      case MIXED, MIXED_29 -> host % 2 == 0;
    };
  }

  /** Returns whether the host with the given number, counting from 1, imitates Engine 29. */
  boolean imitates29(int host) {
    return this == LIKE_29 || this == MIXED_29 && host == 2;
  }
}
