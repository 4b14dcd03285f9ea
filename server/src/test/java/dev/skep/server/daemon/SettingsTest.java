package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SettingsTest {
  private static final Path NO_FILE = Path.of("/nonexistent/skepd.yml");

  @Test
  void usesDefaultsWithoutFlagsOrFile() throws Exception {
    Settings settings = Settings.read(List.of(), NO_FILE);

    assertThat(settings.dataDir()).isEqualTo(Path.of("/var/lib/skep"));
    assertThat(settings.socket()).isEqualTo(Path.of("/run/skep/skep.sock"));
    assertThat(settings.engine()).isEqualTo("unix:///var/run/docker.sock");
    assertThat(settings.simulated()).isFalse();
    assertThat(settings.listen()).hasToString("0.0.0.0:2377");
    assertThat(settings.raftListen()).hasToString("0.0.0.0:7946");
    assertThat(settings.metrics()).as("metrics port is disabled by default").isEmpty();
    assertThat(settings.imageLimit()).isEqualTo(80);
    assertThat(settings.diskLimit()).isEqualTo(90);
    assertThat(settings.logLevel()).isEqualTo("info");
  }

  @Test
  void flagsOverrideConfigFile(@TempDir Path directory) throws Exception {
    Path file =
        Files.writeString(
            directory.resolve("skepd.yml"),
            "runtime: simulated\nlog-level: debug\nlisten-addr: 127.0.0.1:5\n");

    Settings settings =
        Settings.read(
            List.of(
                "--config",
                file.toString(),
                "--log-level=warn",
                "--raft-addr",
                "10.0.0.1",
                "--metrics-addr=::1"),
            NO_FILE);

    assertThat(settings.simulated()).isTrue();
    assertThat(settings.logLevel()).isEqualTo("warn");
    assertThat(settings.listen()).hasToString("127.0.0.1:5");
    assertThat(settings.raftListen()).hasToString("10.0.0.1:7946");
    assertThat(settings.metrics()).hasToString("Optional[[::1]:9377]");
  }

  @Test
  void readsDefaultFileIfItExists(@TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("skepd.yml"), "runtime: simulated\n");

    assertThat(Settings.read(List.of(), file).simulated()).isTrue();
  }

  @Test
  void rejectsInvalidSettingsWithSpecificMessages(@TempDir Path directory) throws Exception {
    assertRejected("unknown flag --dta-dir; did you mean '--data-dir'?", "--dta-dir", "/x");
    assertRejected("unknown flag --quiet; see 'skepd --help'", "--quiet");
    assertRejected("flag --data-dir requires a value", "--data-dir");
    assertRejected("runtime must be docker or simulated, not podman", "--runtime", "podman");
    assertRejected("socket-group no-such does not exist", "--socket-group", "no-such");
    assertRejected("log-level must be one of", "--log-level", "loud");
    assertRejected("image-limit must be a percentage", "--image-limit", "100");
    assertRejected("disk-limit must be a percentage", "--disk-limit", "5");
    assertRejected("listen-addr must be HOST or HOST:PORT", "--listen-addr", "a:b:");
    assertRejected(
        "engine must be unix://PATH or tcp://HOST:PORT, not /run/docker.sock",
        "--engine",
        "/run/docker.sock");
    assertRejected("engine must be unix://PATH or tcp://HOST:PORT", "--engine", "unix:docker.sock");
    assertRejected("cannot read /nonexistent", "--config", "/nonexistent");
    Path file = Files.writeString(directory.resolve("skepd.yml"), "datadir: /x\n");
    assertRejected(
        file + ": unknown setting datadir; valid settings are data-dir,",
        "--config",
        file.toString());
    Files.writeString(file, "data-dir: [\n");
    assertRejected(file.toString(), "--config", file.toString());
  }

  @Test
  void proxySettingsOverrideTheEnvironment(@TempDir Path directory) throws Exception {
    Map<String, String> environment =
        Map.of(
            "HTTPS_PROXY",
            "upper:1",
            "https_proxy",
            "lower:1",
            "http_proxy",
            "plain:2",
            "no_proxy",
            "a, b");
    Path file =
        Files.writeString(directory.resolve("skepd.yml"), "http-proxy: file:3\nno-proxy: [c, d]");

    assertThat(Settings.read(List.of(), NO_FILE, environment).httpProxy().environment())
        .isEqualTo(
            Map.of(
                "HTTPS_PROXY",
                "http://upper:1",
                "HTTP_PROXY",
                "http://plain:2",
                "NO_PROXY",
                "a,b"));
    assertThat(Settings.read(List.of(), file, environment).httpProxy().environment())
        .isEqualTo(
            Map.of(
                "HTTPS_PROXY", "http://file:3", "HTTP_PROXY", "http://file:3", "NO_PROXY", "c,d"));
    assertThat(Settings.read(List.of("--http-proxy="), file, environment).httpProxy().environment())
        .isEmpty();
    assertThat(
            Settings.read(List.of(), NO_FILE, Map.of("HTTPS_PROXY", "socks5://other"))
                .httpProxy()
                .environment())
        .isEmpty();
  }

  @Test
  void errorsOmitThePasswordOfAProxy(@TempDir Path directory) throws Exception {
    for (String value : List.of("socks5://a:hunter2@b", "'http://a:hunter2@b")) {
      Path file = Files.writeString(directory.resolve("skepd.yml"), "http-proxy: " + value);
      assertThatThrownBy(() -> Settings.read(List.of(), file))
          .hasMessageFindingMatch("http-proxy must be http://|skepd.yml: line 1: ")
          .hasMessageNotContaining("hunter2");
    }
  }

  @Test
  void helpListsEveryFlag() {
    for (Setting setting : Setting.values()) {
      assertThat(Settings.help()).contains("--" + setting.key() + " " + setting.placeholder());
    }
    assertThat(Settings.help()).contains("(default: 80)", "Show the version and exit");
    assertThat(Settings.help().lines()).allMatch(line -> line.length() <= 100);
  }

  private static void assertRejected(String message, String... arguments) {
    assertThatThrownBy(() -> Settings.read(List.of(arguments), NO_FILE))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(message)
        .extracting(failure -> ((StartupException) failure).exitCode())
        .isEqualTo(StartupException.USAGE);
  }
}
