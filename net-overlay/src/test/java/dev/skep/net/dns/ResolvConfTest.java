package dev.skep.net.dns;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResolvConfTest {
  @TempDir Path directory;

  private static List<String> addresses(ResolvConf servers) {
    return servers.get().stream().map(InetSocketAddress::toString).toList();
  }

  @Test
  void usesFirstThreeValidServersInOrder() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("resolv.conf"),
            """
            # nameserver 192.0.2.9
            search example.com
            nameserver 192.0.2.1
            nameserver\t2001:db8::1
            nameserver not.an.address
            nameserver
            options ndots:1
            nameserver 127.0.0.53 # of the host itself
            nameserver 192.0.2.4
            """);

    assertThat(addresses(new ResolvConf(file)))
        .containsExactly("/192.0.2.1:53", "/[2001:db8:0:0:0:0:0:1]:53", "/127.0.0.53:53");
  }

  @Test
  void toleratesNonUtf8Comments() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("resolv.conf"), "# B\u00fcro\nnameserver 192.0.2.1\n", ISO_8859_1);

    assertThat(addresses(new ResolvConf(file))).containsExactly("/192.0.2.1:53");
  }

  @Test
  void reloadsChangedFileAndKeepsServersWhenFileIsDeleted() throws IOException {
    Path file = Files.writeString(directory.resolve("resolv.conf"), "nameserver 192.0.2.1\n");
    ResolvConf servers = new ResolvConf(file);
    assertThat(addresses(servers)).containsExactly("/192.0.2.1:53");

    Files.writeString(file, "nameserver 192.0.2.22\n");
    assertThat(addresses(servers)).containsExactly("/192.0.2.22:53");

    Files.delete(file);
    assertThat(addresses(servers)).containsExactly("/192.0.2.22:53");
  }
}
