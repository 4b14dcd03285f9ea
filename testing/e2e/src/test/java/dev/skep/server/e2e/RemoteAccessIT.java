package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.Skep;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deploys from a host outside the cluster, as a user other than root, with each kind of access. */
@Tag("scenario")
class RemoteAccessIT {
  private static final String SSH_PORT = "2222";

  private static Path directory;
  private static RealCluster cluster;
  private static Host manager;
  private static Host laptop;

  @BeforeAll
  static void start(@TempDir Path temporary) throws IOException {
    directory = temporary;
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    cluster =
        RealCluster.uninitialized(
            TestBed.builder(directory.resolve("bed"))
                .hosts(2)
                .engines(Engines.INSTALLED)
                .registry(true)
                .start());
    manager = cluster.host(1);
    laptop = cluster.host(2);
    addUsers();
    installCli();
    cluster.startDaemon(manager, "--socket-group", "skep");
    RealCluster.skep(manager, "swarm", "init").orThrow();
    startSshd();
    Files.writeString(
        directory.resolve("stack.yml"),
        "version: '3.8'\nservices:\n  web:\n    image: " + cluster.image("skep/pause:1") + "\n");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** Adds ann to both hosts, and bob, who is not in the socket's group, to the manager. */
  private static void addUsers() {
    String add = "useradd --no-log-init -p '*' -s /bin/sh ";
    asRoot(laptop, add + "-m -d \"$0/ann\" ann");
    asRoot(manager, "groupadd skep; %s -d / -G skep ann; %s -d / bob".formatted(add, add));
  }

  /** Copies the class path, because the build's directories may be readable only by root. */
  private static void installCli() {
    String script =
        """
        mkdir "$0/lib" "$0/bin"; path=; n=0; IFS=:
        for entry in $1; do
          n=$((n + 1)); [ -e "$entry" ] || continue
          cp -r "$entry" "$0/lib/$n"; path=$path:$0/lib/$n
        done
        printf '#!/bin/sh\\nexec %s -XX:TieredStopAtLevel=1 -cp %s %s "$@"\\n' "$2" "${path#:}" "$3" \\
          > "$0/bin/skep"
        chmod -R a+rX "$0/lib"; chmod 755 "$0/bin" "$0/bin/skep"
        """;
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    asRoot(laptop, script, System.getProperty("java.class.path"), java, Skep.class.getName());
  }

  private static void startSshd() {
    Path sshd = Prerequisites.unpackSshd(directory.resolve("openssh"));
    asAnn(
            "mkdir -m 700 .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; echo"
                + " 'StrictHostKeyChecking accept-new' > .ssh/config")
        .orThrow();
    asRoot(
        manager,
        """
        id sshd || useradd --system --no-log-init sshd
        mkdir -p /run/sshd
        ssh-keygen -q -t ed25519 -N '' -f /etc/host-key
        install -m 644 "$0/ann/.ssh/id_ed25519.pub" /etc/authorized-keys
        printf 'HostKey /etc/host-key\\nAuthorizedKeysFile /etc/authorized-keys\\n' > /etc/sshd.conf
        """);
    manager.start(
        ProcessSpec.of("sshd", sshd.toString(), "-De", "-f", "/etc/sshd.conf", "-p", SSH_PORT));
    cluster.await(
        "sshd to accept logins",
        () -> asAnn("ssh -p " + SSH_PORT + " " + manager.name() + " true").succeeded());
  }

  /** Runs a script in which {@code $0} is the test's directory. */
  private static void asRoot(Host host, String script, String... arguments) {
    List<String> command = new ArrayList<>(List.of("sh", "-ec", script));
    command.add(directory.toString());
    command.addAll(List.of(arguments));
    host.exec(command, RealCluster.TIMEOUT).orThrow();
  }

  /** Runs a script on the laptop, in ann's home directory. */
  private static ExecResult asAnn(String script) {
    return laptop.exec(
        List.of(
            "setpriv",
            "--reuid=ann",
            "--regid=ann",
            "--clear-groups",
            "--reset-env",
            "sh",
            "-ec",
            "cd; PATH=\"$0/bin:$PATH\"; " + script,
            directory.toString()),
        RealCluster.TIMEOUT.multipliedBy(2));
  }

  /** Deploys a stack, and sends data to its container and back with exec and cp. */
  private static void assertDeploysAndDebugs(String setup, String stack) {
    String script =
        """
        %1$s
        skep apply -f ../stack.yml --stack %2$s --wait
        seq 200000 > sent
        skep exec -i %2$s_web cat < sent | cmp - sent
        skep cp sent %2$s_web:/file
        skep cp %2$s_web:/file %2$s.received
        cmp sent %2$s.received
        skep logs %2$s_web
        """;
    asAnn(script.formatted(setup, stack)).orThrow();
  }

  @Test
  void deploysOverSsh() {
    String host = manager.name() + ":" + SSH_PORT + "/run/skep.sock";
    assertDeploysAndDebugs(
        "skep context create prod -H ssh://%s:1 -H ssh://ann@%s; skep context use prod"
            .formatted(manager.name(), host),
        "ssh");

    assertThat(RealCluster.skep(manager, "stack", "history", "ssh").stdout()).contains("ann");
    assertThat(RealCluster.skep(manager, "audit", "--user=ann").stdout())
        .containsPattern("ann +ssh:[0-9.]+ ");
    assertThat(asAnn("skep -H ssh://bob@" + host + " node ls").stderr()).contains("open failed");
    assertThat(asAnn("skep -H ssh://eve@" + host + " node ls").stderr())
        .contains("Permission denied");
  }

  @Test
  void deploysWithToken() {
    String setup =
        "export SKEP_HOST=https://%s SKEP_TOKEN=%s".formatted(manager.name(), createToken("ci"));

    assertDeploysAndDebugs(setup, "ci");

    assertThat(asAnn(setup + "; skep apply -f ../stack.yml --stack other").exitCode()).isOne();
    RealCluster.skep(manager, "token", "revoke", "ci").orThrow();
    assertThat(asAnn(setup + "; skep stack ls").stderr()).contains("revoked");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ssh", "https"})
  void buildsAndDeploysLargeImage(String scheme) {
    String stack = "build-" + scheme;
    String connection =
        scheme.equals("ssh")
            ? "ssh://ann@%s:%s/run/skep.sock".formatted(manager.name(), SSH_PORT)
            : "https://%s SKEP_TOKEN=%s".formatted(manager.name(), createToken(stack));
    asRoot(laptop, "chown ann /run/docker.sock");
    String script =
        """
        export SKEP_HOST=%1$s
        mkdir %2$s; cd %2$s
        head -c 300M /dev/urandom > data
        cat > compose.yml <<'END'
        services: {web: {build: {dockerfile_inline: "FROM %3$s\\nCOPY data /data"}}}
        END
        skep apply --build -f compose.yml --wait
        test "$(skep exec %2$s_web md5sum /data | cut -c-32)" = "$(md5sum data | cut -c-32)"
        """;
    asAnn(script.formatted(connection, stack, cluster.image("skep/pause:1"))).orThrow();
  }

  @Test
  void deploysWithDockerCli() {
    createToken("docker", "--docker-context", directory.resolve("context.zip").toString());
    asRoot(laptop, "chown ann \"$0/context.zip\"");

    asAnn(
            "docker context import skep ../context.zip; docker --context skep stack deploy -c"
                + " ../stack.yml docker")
        .orThrow();

    cluster.await(
        "the container to run", () -> RealCluster.containers(manager, "docker_web").size() == 1);
  }

  /** Creates a token that can deploy the stack with the same name. */
  private static String createToken(String name, String... options) {
    List<String> command =
        new ArrayList<>(List.of("token", "create", name, "--role", "deployer", "--stack", name));
    command.addAll(List.of(options));
    return RealCluster.skep(manager, command.toArray(String[]::new)).orThrow().stdout().strip();
  }
}
