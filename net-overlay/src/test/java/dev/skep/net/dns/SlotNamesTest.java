package dev.skep.net.dns;

import static dev.skep.net.dns.DnsAnswer.NoRecords.FORWARD;
import static dev.skep.net.dns.DnsAnswer.NoRecords.NO_DATA;
import static dev.skep.net.dns.DnsFixtures.network;
import static dev.skep.net.dns.DnsFixtures.service;
import static dev.skep.net.dns.DnsFixtures.task;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Backend.State;
import dev.skep.api.wire.agent.NodeNetworks.SlotNames;
import io.netty.handler.codec.dns.DnsRecordType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the names of a service with two slots, of which only the first has a task. */
class SlotNamesTest {
  private static final Ipv4 DB = Ipv4.parse("10.0.1.11");
  private static final Ipv4 WEB = Ipv4.parse("10.0.1.21");
  private static final DnsRecords RECORDS =
      DnsRecords.EMPTY.update(
          DnsFixtures.networks(
              network(
                  "net",
                  "10.0.1.0/24",
                  service(
                          "db",
                          List.of(),
                          null,
                          task("db.1.x", "db-1", "10.0.1.11", State.STARTING))
                      .withSlots(new SlotNames(List.of("db-", ""), 2, true)),
                  service(
                          "web",
                          List.of(),
                          null,
                          task("web.1.x", "www", "10.0.1.21", State.SERVING))
                      .withSlots(new SlotNames(List.of("www"), 1, false)))));

  private long now;
  private final SearchFilter filter = new SearchFilter(() -> List.of("office.test"), () -> now);

  private DnsAnswer ask(String name, DnsRecordType type, Ipv4 client) {
    Question question = new Question(name, type);
    return filter.apply(question, client, RECORDS.resolve(question, client));
  }

  private DnsAnswer ask(String name) {
    return ask(name, DnsRecordType.A, WEB);
  }

  @Test
  void answersTheHostnameOfEachSlot() {
    assertThat(ask("db-1")).isEqualTo(new DnsAnswer.Addresses(List.of(DB)));
    assertThat(ask("db-2")).isEqualTo(NO_DATA);
    assertThat(ask("db-2.net")).isEqualTo(NO_DATA);
    assertThat(ask("db-3")).isEqualTo(FORWARD);
  }

  @Test
  void hostnameIsTheReverseRecordOnlyIfTheSlotKeepsItsAddress() {
    assertThat(ask("11.1.0.10.in-addr.arpa", DnsRecordType.PTR, WEB))
        .isEqualTo(new DnsAnswer.HostName("db-1"));
    assertThat(ask("21.1.0.10.in-addr.arpa", DnsRecordType.PTR, WEB))
        .isEqualTo(new DnsAnswer.HostName("web.1.x.net"));
  }

  @Test
  void searchThatFollowsAnEmptyAnswerIsNotForwarded() {
    assertThat(ask("db-2.office.test")).isEqualTo(FORWARD);
    ask("db-2");

    assertThat(ask("db-2.office.test")).isEqualTo(NO_DATA);
    assertThat(ask("db-2.office.test", DnsRecordType.AAAA, WEB)).isEqualTo(NO_DATA);
    assertThat(ask("db-2.office.test", DnsRecordType.A, DB)).isEqualTo(FORWARD);
    assertThat(ask("db-2.other.test")).isEqualTo(FORWARD);
    now += Duration.ofSeconds(2).toNanos();
    assertThat(ask("db-2.office.test")).isEqualTo(FORWARD);
  }

  @Test
  void nameWithAnAddressDoesNotHideAHostInASearchDomain() {
    assertThat(ask("db-1", DnsRecordType.AAAA, WEB)).isEqualTo(NO_DATA);
    assertThat(ask("db-1.office.test")).isEqualTo(FORWARD);
  }

  @Test
  void readsTheSearchDomainsOfTheHost(@TempDir Path directory) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("resolv.conf"), "# search old.test\nsearch Office.test. lab.test\n");

    assertThat(new ResolvConf(file).searchDomains()).containsExactly("office.test", "lab.test");
  }
}
