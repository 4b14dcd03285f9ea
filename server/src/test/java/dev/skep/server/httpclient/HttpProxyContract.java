package dev.skep.server.httpclient;

import static java.nio.file.attribute.PosixFilePermissions.fromString;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Checks a client of an outside server behind a Squid that requires a password. */
public abstract class HttpProxyContract {
  /** A name of the loopback address that only Squid resolves. */
  public static final String SERVER = "outside.test";

  protected static final String LOGIN = "ann:hunter%402@";

  private final int port = ReservedPorts.reserve();
  private Process squid;

  /** Sends a request to a host, and returns the error message, which is empty on success. */
  protected interface Client {
    String request(HttpProxySettings settings, String host) throws Exception;
  }

  @BeforeEach
  void startSquid(@TempDir Path directory) throws IOException {
    Prerequisites.ensureForHttpProxy();
    Files.setPosixFilePermissions(directory, fromString("rwxr-xr-x"));
    Files.writeString(directory.resolve("hosts"), "127.0.0.1 " + SERVER + "\n");
    Files.writeString(
        directory.resolve("login"),
        "while read -r login; do case $login in 'ann hunter'*2) echo OK;; *) echo ERR;; esac; done");
    String configuration =
        """
        http_port 127.0.0.1:%d
        hosts_file %2$s/hosts
        dns_nameservers 127.0.0.1
        auth_param basic program /bin/sh %2$s/login
        acl users proxy_auth REQUIRED
        acl allowed dstdomain -n %3$s
        http_access allow users allowed
        http_access deny all
        visible_hostname squid.test
        pid_filename none
        access_log none
        cache_log /dev/null
        pinger_enable off
        max_filedescriptors 1024
        shutdown_lifetime 0 seconds
        """
            .formatted(port, directory, SERVER);
    Path file = Files.writeString(directory.resolve("squid.conf"), configuration);
    squid =
        new ProcessBuilder("squid", "-N", "-n", "skep" + port, "-f", file.toString())
            .inheritIO()
            .start();
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
  }

  @AfterEach
  void stopSquid() throws InterruptedException {
    squid.destroy();
    squid.waitFor();
  }

  /** Returns the settings for Squid, given the user information of its URL. */
  protected HttpProxySettings settings(String login, String... noProxy) {
    Optional<HttpProxy> proxy = HttpProxy.parse(login + "127.0.0.1:" + port);
    HttpProxySettings settings = new HttpProxySettings(proxy, proxy, List.of(noProxy));
    settings.installCredentials();
    return settings;
  }

  protected void check(Client client) throws Exception {
    String proxy = "the HTTP proxy 127.0.0.1:" + port;
    assertThat(client.request(settings(""), SERVER)).contains(proxy + " requires authentication");
    assertThat(client.request(settings("ann:hunter3@"), SERVER))
        .contains(proxy + " rejected the credentials")
        .doesNotContain("hunter");
    assertThat(client.request(settings(LOGIN), SERVER)).isEmpty();
    assertThat(client.request(settings(LOGIN), "denied.test")).contains(proxy, "403");

    stopSquid();
    assertThat(client.request(settings(LOGIN), SERVER))
        .contains(proxy + " is unreachable", "http-proxy")
        .doesNotContain("hunter");
    assertThat(client.request(settings(LOGIN), "127.0.0.1")).isEmpty();
  }
}
