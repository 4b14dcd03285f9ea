package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tutorial for three servers with the release files, and the runbooks on its cluster. */
@Tag("scenario")
class ClusterTutorialIT {
  private static final int SERVERS = 3;
  private static final String LOGINS = "SERVERS='ann@node-1 ann@node-2 ann@node-3'";

  /** Fails with one error, then six times with another, and then recovers. */
  private static final String CRASHING_SERVICE =
      """
      cat > ~/shop.yml <<'END'
      services:
        queue:
          image: busybox:1.37-musl
          init: true
          volumes: ["state:/state"]
          deploy: {restart_policy: {delay: 0s}}
          command:
            - sh
            - -c
            - |
              echo >> /state/runs
              case $$(busybox wc -l < /state/runs) in
                1) echo cannot migrate the database; exit 7;;
                [2-7]) echo stale lock; exit 1;;
              esac
              echo recovered; exec sleep 9999
      volumes: {state: {}}
      END
      skep apply --detach -f ~/shop.yml --stack shop
      until skep logs shop_queue | grep -q recovered; do sleep 2; done
      """;

  @Test
  void commandsProduceTheDocumentedOutput(@TempDir Path directory) throws IOException {
    try (SshTestBed hosts = new SshTestBed(directory, SERVERS + 1)) {
      hosts.publishNextRelease();
      run(
          hosts,
          "tutorial.md",
          "LOGIN=ann HOST1=node-1 HOST2=node-2 HOST3=node-3 STORAGE=%s REPOSITORY=%s"
              .formatted(hosts.bed().hosts().getLast().name(), hosts.prepareTutorial()));
      hosts.ann("rm release; ln -s /test/next release; skep wait service").orThrow();

      run(hosts, "runbooks/production-checklist.md", "");
      // The tutorial protects its data, but sets up no alerts, and keeps its example services
      // minimal.
      assertThat(hosts.ann("skep status").text())
          .doesNotContainPattern(
              "Warning \\((?!NoAlertDestination|NoFloatingAddress|NoHealthCheck|SingleReplica)");
      run(hosts, "runbooks/disk-full.md", "");
      investigateCrash(hosts);
      removeAccess(hosts, "carol", "runbooks/administrator-leaves.md", "LEAVER=carol " + LOGINS);
      removeAccess(hosts, "dave", "runbooks/laptop-lost.md", "OWNER=dave " + LOGINS);
      replaceServerOfDatabase(hosts);
    }
  }

  private static void run(SshTestBed hosts, String page, String variables) throws IOException {
    TutorialRunner.run(
        "docs/" + page,
        commands -> hosts.ann("mkdir -p visits; cd visits; " + variables + "\n" + commands));
  }

  private static void investigateCrash(SshTestBed hosts) throws IOException {
    hosts.ann(CRASHING_SERVICE).orThrow();
    run(hosts, "runbooks/past-crash.md", "SERVICE=shop_queue");
    hosts.ann("skep stack rm shop").orThrow();
  }

  /**
   * Gives a user a login, an open session and a token, and checks that a runbook ends all three.
   */
  private static void removeAccess(SshTestBed hosts, String user, String page, String variables)
      throws IOException {
    for (int number = 1; number <= SERVERS; number++) {
      hosts.root(
          number,
          "useradd -m -p '*' -G skep %1$s; install -D /test/key.pub ~%1$s/.ssh/authorized_keys"
              .formatted(user));
    }
    String overSsh = "skep -H ssh://%s@node-2".formatted(user);
    String withToken = "SKEP_TOKEN=$(cat %s.token) skep -H https://node-1".formatted(user);
    hosts
        .ann(
            """
            %2$s token create %1$s --role admin --ttl 1d > %1$s.token
            setsid %2$s watch --since 1h > %1$s.events 2>&1 < /dev/null &
            until [ -s %1$s.events ]; do sleep 1; done
            %3$s node ls
            """
                .formatted(user, overSsh, withToken))
        .orThrow();
    assertThat(hosts.ann("skep audit --user " + user).text()).contains(" ssh:");

    run(hosts, page, variables);

    assertThat(hosts.ann(overSsh + " node ls").exitCode()).isNotZero();
    assertThat(hosts.ann(withToken + " node ls").exitCode()).isNotZero();
    assertThat(hosts.root(2, "pgrep -u %s || true".formatted(user))).isEmpty();
  }

  private static void replaceServerOfDatabase(SshTestBed hosts) throws IOException {
    String dead =
        hosts.ann("skep service ps visits_db -f desired-state=running --format '{{.Node}}'").text();
    hosts.ann("skep backup run --wait nightly").orThrow();
    hosts.powerOff(Integer.parseInt(dead.substring("node-".length())));
    hosts
        .ann("until skep status | grep -q 'visits_db.*VolumeUnavailable'; do sleep 2; done")
        .orThrow();

    run(hosts, "runbooks/server-died.md", "NEW=ann@node-4 DEAD=" + dead);

    // The tutorial made four visits. PostgreSQL skips numbers of a sequence after a recovery.
    String visit = hosts.ann("curl -fsS node-4:8080").text();
    assertThat(Integer.parseInt(visit.substring("Visit ".length()))).isGreaterThan(4);
  }
}
