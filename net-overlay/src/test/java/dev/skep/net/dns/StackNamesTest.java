package dev.skep.net.dns;

import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static dev.skep.net.dns.DnsFixtures.network;
import static dev.skep.net.dns.DnsFixtures.task;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.api.wire.agent.NodeNetworks.SlotNames;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the names of a stack and its copy, which share the network {@code common}. */
class StackNamesTest {
  private static final SlotNames SLOTS = new SlotNames(List.of("db-", ""), 2, false);

  private static final DnsRecords RECORDS =
      DnsRecords.EMPTY.update(
          DnsFixtures.networks(
              network(
                  "common",
                  "10.0.1.0/24",
                  service("shop", "db", task("shop_db.1", "db-1", "10.0.1.11", SERVING)),
                  service("shop", "queue", task("shop_queue.1", "db-2", "10.0.1.12", SERVING)),
                  service("shop", "mail", task("shop_mail.1", "10.0.1.13", SERVING)),
                  service("shop", "web", task("shop_web.1", "10.0.1.14", SERVING)),
                  service("copy", "web", task("copy_web.1", "10.0.1.21", SERVING)),
                  service("copy", "queue"),
                  service("other", "app", task("other_app.1", "10.0.1.31", SERVING))),
              network(
                  "copy_default",
                  "10.0.2.0/24",
                  service("copy", "db", task("copy_db.1", "db-1", "10.0.2.11", SERVING))
                      .withSlots(SLOTS),
                  service("copy", "web", task("copy_web.1", "10.0.2.21", SERVING)))));

  private static Service service(String stack, String name, Backend... tasks) {
    return DnsFixtures.service(stack + "_" + name, List.of(name), null, tasks).withStack(stack);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          own service on a later network    | 10.0.1.21 | db         | 10.0.2.11
          own service on the shared network | 10.0.1.11 | web        | 10.0.1.14
          own tasks                         | 10.0.2.21 | tasks.db   | 10.0.2.11
          own hostname                      | 10.0.2.21 | db-1       | 10.0.2.11
          own service without a task        | 10.0.2.21 | queue      | NO_DATA
          own slot without a task           | 10.0.2.21 | db-2       | NO_DATA
          own service with a network suffix | 10.0.2.21 | web.common | 10.0.1.21
          network of another stack's name   | 10.0.2.21 | db.common  | 10.0.1.11
          full name in another stack        | 10.0.2.21 | shop_db    | 10.0.1.11
          name of only another stack        | 10.0.2.21 | mail       | 10.0.1.13
          name of two other stacks          | 10.0.1.31 | web        | 10.0.1.14 10.0.1.21
          client without a stack            | 10.0.1.99 | web        | 10.0.1.14 10.0.1.21
          """)
  void namesOfTheClientsStackTakePrecedence(
      String rule, String client, String name, String expected) {
    DnsAnswer answer = RECORDS.resolve(new Question(name, DnsRecordType.A), Ipv4.parse(client));

    assertThat(
            answer instanceof DnsAnswer.Addresses(List<Ipv4> addresses)
                ? addresses.stream().map(Ipv4::toString).collect(Collectors.joining(" "))
                : answer.toString())
        .as(rule)
        .isEqualTo(expected);
  }
}
