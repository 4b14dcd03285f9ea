package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Records each time that a host adds or deletes an IP address, however briefly. */
final class AddressMonitor implements AutoCloseable {
  private static final String PROCESS = "address-monitor";

  private final TestBed bed;
  private final String address;
  private final List<Host> initialHolders;

  /** Starts monitoring all hosts, which must stay up. */
  AddressMonitor(TestBed bed, String address) {
    this.bed = bed;
    this.address = address;
    for (Host host : bed.hosts()) {
      host.start(
          ProcessSpec.of(
              PROCESS,
              "sh",
              "-c",
              "exec ip -oneline -tshort monitor address >\"$0\"",
              output(host).toString()));
      assertThat(Wait.until(RealCluster.TIMEOUT, () -> Files.exists(output(host)))).isTrue();
    }
    this.initialHolders = bed.holders(address);
  }

  private static Path output(Host host) {
    return host.runDirectory().resolve(PROCESS);
  }

  /** Returns the changes so far. The renewal of the address's lifetime is not a change. */
  List<String> changes() throws IOException {
    List<String> changes = new ArrayList<>();
    for (Host host : bed.hosts()) {
      assertThat(host.process(PROCESS).filter(HostProcess::isAlive))
          .as("the monitor on %s", host)
          .isPresent();
      boolean held = initialHolders.contains(host);
      for (String line : Files.readAllLines(output(host))) {
        if (line.contains(" " + address + "/") && line.contains("Deleted") == held) {
          held = !held;
          changes.add(host + " " + line);
        }
      }
    }
    return changes;
  }

  @Override
  public void close() throws IOException {
    for (Host host : bed.hosts()) {
      host.process(PROCESS).orElseThrow().kill();
      Files.delete(output(host));
    }
  }
}
