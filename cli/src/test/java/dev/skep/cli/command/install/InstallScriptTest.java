package dev.skep.cli.command.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code install.sh} with shell functions in place of the programs that describe a host. */
@EnabledOnOs(OS.LINUX)
class InstallScriptTest {
  /** The oldest supported host. Each step that would change it prints a line instead. */
  private static final String HOST =
      """
      machine=x86_64 kernel=5.6.0-1-amd64 libc='glibc 2.34' bits=64 absent=''
      installed=20.10.5+dfsg1 running=20.10.5+dfsg1 config=$PWD/skepd.yml
      uname() { case $1 in -s) echo Linux ;; -m) echo "$machine" ;; -r) echo "$kernel" ;; esac; }
      getconf() { case $1 in LONG_BIT) echo "$bits" ;; *) [ -n "$libc" ] && echo "$libc" ;; esac; }
      dockerd() { echo "Docker version $installed, build 1234567"; }
      timeout() { echo "$running"; }
      readlink() { false; }
      systemctl() { [ -n "$running" ]; }
      has_module() { case " $absent " in *" $1 "*) false ;; esac; }
      is_container() { false; }
      has_systemd() { true; }
      has_nftables() { true; }
      has_rsync() { true; }
      has_previous_files() { false; }
      check_disk() { true; }
      check_package() { true; }
      find_archive() { echo skep.deb; }
      skep_home() { echo "$PWD"; }
      lock() { echo 'change: lock'; }
      install_dependencies() { echo 'change: dependencies'; }
      apt_get() { echo 'change: package'; }
      quietly() { true; }
      start_service() { true; }
      mkdir bin; ln -s /bin/true bin/skep
      """;

  @TempDir private Path directory;

  private record Result(int exitCode, String output) {}

  @ParameterizedTest
  @ValueSource(
      strings = {
        "true",
        "machine=aarch64 kernel=6.1.0-rpi7-rpi-v8",
        "kernel=5.14.0-503.el9.x86_64",
        "kernel=10.0-rc1 libc='glibc 3.0'",
        "installed=29.0.1 running=''",
        "is_container() { true; }; absent=nft_numgen"
      })
  void installsOnSupportedHost(String difference) throws Exception {
    Result result = install(difference);

    assertThat(result.output()).contains("change: package", "skepd is running");
    assertThat(result.exitCode()).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          kernel=5.4.0-216-generic        | Linux 5.4.0-216-generic is too old
          kernel=4.18.0-553.el8.x86_64    | upgrade the kernel to 5.6 or later
          absent='vxlan nft_numgen'       | kernel modules are missing: vxlan, nft_numgen;
          machine=armv7l                  | the architecture armv7l is not supported
          libc=''                         | the C library is not glibc
          libc='glibc 2.31'               | glibc 2.31 is too old; skep requires 2.34
          libc='glibc 2.4'                | glibc 2.4 is too old
          machine=aarch64 bits=32         | the C library is for 32-bit programs
          installed=19.03.15 running=''   | version 19.03.15; install Docker Engine 20.10 or later
          running=18.09.1                 | the container engine has version 18.09.1
          running=4.9.3; echo 'engine: unix:///run/podman/podman.sock' > skepd.yml | version 4.9.3
          """)
  void rejectsUnsupportedHostBeforeAnyChange(String difference, String reason) throws Exception {
    Result result = install(difference);

    assertThat(result.exitCode()).as("the exit code of %s", result).isOne();
    assertThat(result.output()).contains("nothing was changed", reason).doesNotContain("change:");
  }

  @Test
  void failsIfInstalledCliCrashes() throws Exception {
    Result result = install("rm bin/skep; echo 'echo SIGILL; exit 134' > bin/skep; chmod +x bin/*");

    assertThat(result.output())
        .contains("the skep command does not run on this host", "SIGILL")
        .doesNotContain("skepd is running");
    assertThat(result.exitCode()).isOne();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          true                                        | {"live-restore": true}
          echo '{}' > daemon.json                     | {}
          mkdir swarm; touch swarm/docker-state.json  | none
          """)
  void newEngineGetsLiveRestoreUnlessItHasSettingsOrASwarm(String difference, String settings)
      throws Exception {
    Result result =
        run(
            "engine_config=$PWD/daemon.json engine_data=$PWD; install_package() { true; }; "
                + difference
                + "; install_engine; cat daemon.json 2> /dev/null || echo none");

    assertThat(result.output().strip()).isEqualTo(settings);
  }

  @Test
  void upgradeFirstInstallsAProgramThatTheOldReleaseDidNotNeed() throws Exception {
    Result result =
        run(
            """
            has_nftables() { false; }
            install_package() { echo "package $1"; }
            install_tarball() { echo tarball; }
            install_archive /skep.tar.gz
            """);

    assertThat(result.output().lines()).containsExactly("package nftables", "tarball");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true                              | package keepalived
          has() { true; }                   | done
          echo old > keepalived.conf        | done
          install_package() { exit 1; }     | warning: keepalived was not installed
          """)
  void keepalivedIsOptionalAndNeverStartsWithAnOldConfiguration(String difference, String output)
      throws Exception {
    Result result =
        run(
            "keepalived_config=keepalived.conf; has() { false; }; install_package() { echo package $1; }; "
                + difference
                + "; install_keepalived; echo done");

    assertThat(result.output()).startsWith(output).endsWith("done\n");
  }

  @ParameterizedTest
  @CsvSource({
    "2: eth0 inet 10.99.0.100/32 scope host dynamic eth0, 1",
    "2: eth0 inet6 fd99::100/128 scope global nodad deprecated dynamic noprefixroute, 1",
    "2: eth0 inet 10.99.0.1/32 scope global dynamic eth0, 0",
    "2: eth0 inet6 fd99::1/128 scope global dynamic noprefixroute, 0",
    "1: lo inet 10.99.0.1/32 scope host lo, 0"
  })
  void rejectsALoginThroughAFloatingAddress(String address, int exitCode) throws Exception {
    Result result =
        run(
            ". ./remote.sh; ssh_connection=; ip() { echo '%s'; }; reject_floating_login"
                .formatted(address));

    assertThat(result.exitCode()).as(result.output()).isEqualTo(exitCode);
  }

  private Result install(String difference) throws IOException, InterruptedException {
    return run(difference + "\ninstall_release root");
  }

  private Result run(String commands) throws IOException, InterruptedException {
    for (String name : List.of("install.sh", "remote.sh")) {
      try (InputStream script =
          Objects.requireNonNull(RemoteHost.class.getResourceAsStream(name))) {
        Files.copy(script, directory.resolve(name));
      }
    }
    Process shell =
        new ProcessBuilder("sh", "-c", "skep_functions_only=1; . ./install.sh\n" + HOST + commands)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
    return new Result(shell.waitFor(), output);
  }
}
