package dev.skep.server.e2e;

import dev.skep.cli.Skep;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import java.nio.file.Path;
import java.util.Map;

/**
 * Prepares the hosts of a {@link RealCluster} for {@code skep cluster maintain --run}. Unlike an
 * {@link SshTestBed}, it needs no release, but its hosts cannot install skep or reboot.
 */
final class SshLogins {
  /** Creates a key, and an {@code ssh} that uses it and runs with the command prefix $1. */
  private static final String CLIENT =
      """
      cd "$0"; mkdir client; ssh-keygen -q -t ed25519 -N '' -f key
      echo "* $(cat key.pub)" > known_hosts
      cat > client/ssh << EOF
      #!/bin/sh
      PATH='$PATH' exec $1 ssh -F none -i $0/key -o UserKnownHostsFile=$0/known_hosts "\\$@"
      EOF
      chmod +x client/ssh
      """;

  /** Adds the files of an installation. Each host already has its own /etc and /run. */
  private static final String SERVER =
      """
      id sshd || useradd --system --no-log-init sshd
      usermod -p '*' root
      mkdir -p /run/sshd /etc/skep "$1/opt/skep/bin"
      printf 'HostKey %s\\nAuthorizedKeysFile %s\\nStrictModes no\\n' "$0/key" "$0/key.pub" > /etc/sshd.conf
      printf 'data-dir: %s\\nsocket: %s\\n' "$1/skep" "$2" > /etc/skep/skepd.yml
      printf '#!/bin/sh\\nexec %s "$@"\\n' "$3" > "$1/opt/skep/bin/skep"
      chmod +x "$1/opt/skep/bin/skep"
      mount -t overlay overlay -o "lowerdir=$1/opt:/opt" /opt
      mount -t tmpfs tmpfs /var/log
      """;

  private SshLogins() {}

  /** Starts sshd on each host, and returns the environment in which the CLI can log in as root. */
  static Map<String, String> enable(RealCluster cluster, Path directory) {
    Path sshd = Prerequisites.unpackSshd(directory);
    String prefix = String.join(" ", cluster.host(1).commandPrefix());
    Command.of("sh", "-ec", CLIENT, directory.toString(), prefix).run().orThrow();
    String cli =
        "%s/bin/java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -cp %s %s"
            .formatted(
                System.getProperty("java.home"),
                System.getProperty("java.class.path"),
                Skep.class.getName());
    Path ssh = directory.resolve("client/ssh");
    for (Host host : cluster.bed().hosts()) {
      host.exec(
              "sh",
              "-ec",
              SERVER,
              directory.toString(),
              host.directory().toString(),
              RealCluster.socket(host).toString(),
              cli)
          .orThrow();
      host.start(ProcessSpec.of("sshd", sshd.toString(), "-De", "-f", "/etc/sshd.conf"));
      cluster.await(
          "sshd on " + host,
          () -> Command.of(ssh.toString(), host.address(), "true").run().succeeded());
    }
    return Map.of("PATH", directory.resolve("client").toString());
  }
}
