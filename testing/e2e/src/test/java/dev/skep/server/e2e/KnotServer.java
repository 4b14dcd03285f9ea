package dev.skep.server.e2e;

import dev.skep.testbed.Host;

/**
 * The name server Knot with the zone {@code example.com}. It accepts updates with the TSIG key
 * {@code update-key}.
 *
 * @param address the address on which it listens
 */
record KnotServer(Host host, String address) {
  static final String RIGHT_KEY = "cmlnaHQga2V5IG9mIHRoZSB6b25lIGV4YW1wbGUuY29t";
  static final String WRONG_KEY = "d3Jvbmcga2V5IG9mIHRoZSB6b25lIGV4YW1wbGUuY29t";

  private static final String SCRIPT =
      """
      cd /tmp
      cat >knot.conf <<END
      server:
        listen: $1@53
        rundir: /tmp
      database:
        storage: /tmp
      key:
        - id: update-key
          algorithm: hmac-sha256
          secret: $0
      acl:
        - id: update
          key: update-key
          action: update
      zone:
        - domain: example.com
          file: /tmp/zone
          acl: update
      END
      cat >zone <<END
      @ 1 SOA ns ops 1 60 60 60 1
      @ 1 NS ns
      ns 1 A $1
      $2
      END
      exec /usr/sbin/knotd -c knot.conf
      """;

  /** Starts a container whose zone has the given additional records. */
  static KnotServer start(Host host, String image, String address, String records) {
    host.docker(
            "run",
            "-d",
            "--name=knot",
            "--network=host",
            image,
            "sh",
            "-ec",
            SCRIPT,
            RIGHT_KEY,
            address,
            records)
        .orThrow();
    return new KnotServer(host, address);
  }

  /** Returns the A records of a name, one per line. */
  String lookUp(String name) {
    return host.docker("exec", "knot", "kdig", "+short", "@" + address, name).stdout().strip();
  }
}
