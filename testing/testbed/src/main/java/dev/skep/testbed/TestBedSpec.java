package dev.skep.testbed;

import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Properties;

/**
 * The configuration of a test bed.
 *
 * @param hosts the number of hosts, which are named node-1, node-2 and so on
 * @param engines the Docker Engine versions that the hosts run
 * @param registry whether to run a registry that contains the standard images
 * @param liveRestore whether to enable the engine's live-restore option, so that containers survive
 *     an engine restart
 * @param diskMebibytes the size of each host's {@linkplain Host#disk() disk}, or 0 for no disk
 * @param detached whether the test bed keeps running after the JVM that started it exits
 */
record TestBedSpec(
    int hosts,
    Engines engines,
    boolean registry,
    boolean liveRestore,
    int diskMebibytes,
    boolean detached) {

  /**
   * Maximum number of hosts in a test bed. Host n gets the nth address of a /24 subnet, and the
   * highest addresses are reserved for the guest, the registry and this machine.
   */
  static final int MAX_HOSTS = 200;

  TestBedSpec {
    if (hosts < 1 || hosts > MAX_HOSTS) {
      throw new TestBedException(
          "the number of hosts must be between 1 and %d, not %d".formatted(MAX_HOSTS, hosts));
    }
    if (diskMebibytes < 0) {
      throw new TestBedException("disk size must not be negative: " + diskMebibytes + " MiB");
    }
  }

  /** Serializes the configuration in properties format. */
  String serialize() {
    Properties properties = new Properties();
    properties.setProperty("hosts", Integer.toString(hosts));
    properties.setProperty("engines", engines.label());
    properties.setProperty("registry", Boolean.toString(registry));
    properties.setProperty("live-restore", Boolean.toString(liveRestore));
    properties.setProperty("disk-mebibytes", Integer.toString(diskMebibytes));
    properties.setProperty("detached", Boolean.toString(detached));
    try {
      StringWriter text = new StringWriter();
      properties.store(text, null);
      return text.toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Parses the output of {@link #serialize()}. */
  static TestBedSpec parse(String text) {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(text));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new TestBedSpec(
        Integer.parseInt(properties.getProperty("hosts", "0")),
        Engines.parse(properties.getProperty("engines", "")),
        Boolean.parseBoolean(properties.getProperty("registry")),
        Boolean.parseBoolean(properties.getProperty("live-restore")),
        Integer.parseInt(properties.getProperty("disk-mebibytes", "0")),
        Boolean.parseBoolean(properties.getProperty("detached")));
  }
}
