package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.Dns;
import dev.skep.api.value.Ipv4;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContainerResolvConfTest {
  @ParameterizedTest(name = "dns_search ''{0}'', host ''{1}''")
  @CsvSource({
    "'',          search a.example b.example # office, search a.example b.example|",
    "'',          search a.example|domain b.example,   search b.example|",
    "'',          nameserver 192.0.2.1|#search old,    ''",
    "'',          search .,                            ''",
    "own.example, search a.example,                    search own.example|",
    ".,           search a.example,                    ''"
  })
  void usesTheHostsSearchDomainsUnlessTheServiceSetsItsOwn(String own, String host, String line) {
    Dns dns = new Dns(List.of(), own.isEmpty() ? List.of() : List.of(own), List.of("ndots:2"));

    String content =
        ContainerResolvConf.content(
            dns, Optional.of(Ipv4.parse("10.0.1.1")), host.replace('|', '\n'));

    assertThat(content.replace('\n', '|'))
        .isEqualTo("nameserver 10.0.1.1|" + line + "options ndots:2|");
  }
}
