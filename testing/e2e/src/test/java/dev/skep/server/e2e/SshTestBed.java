package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.Ingress;
import dev.skep.server.NextRelease;
import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Debian hosts that have only systemd, sshd and a Docker Engine, and a laptop with the CLI. Each is
 * a container with its own root file system on a test bed host.
 *
 * <p>The user ann can log in from the laptop, and use sudo on the hosts. The directory {@code
 * release} in her home contains the output of {@code make packages}. The test bed's registry is the
 * engines' mirror of Docker Hub.
 */
final class SshTestBed implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(15);
  static final String CREATE =
      "skep cluster create --name prod --release release ann@node-1 ann@node-2 ann@node-3";

  static final String DEBIAN_12 = "bookworm";
  static final String DEBIAN_13 = "trixie";

  static final Path SCRIPTS = Repository.resolve("testing/package");
  static final Path RELEASE =
      Repository.resolve(System.getProperty("skep.release", "target/release"));
  private static final String CONTAINER = "container";

  private final TestBed bed;
  private final Path shared;
  private final List<String> images;

  /** Starts the hosts node-1 to node-N, followed by the laptop. */
  SshTestBed(Path directory, int servers) {
    this(directory, Collections.nCopies(servers, DEBIAN_12));
  }

  /** Starts one host for each release of Debian, followed by the laptop. */
  SshTestBed(Path directory, List<String> releases) {
    int servers = releases.size();
    assertThat(RELEASE.resolve("SHA256SUMS")).as("the output of 'make packages'").exists();
    images =
        Stream.concat(releases.stream(), Stream.of(DEBIAN_12))
            .map(name -> Command.of(SCRIPTS.resolve("image").toString(), name).run(TIMEOUT).text())
            .toList();
    shared = directory.resolve("shared");
    local("mkdir -p \"$0\"; cp -r \"$1\" \"$0/release\"", RELEASE.toString());
    bed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(servers + 1)
            .engines(Engines.NONE)
            .registry(true)
            .start();
    try {
      bed.hosts().parallelStream().forEach(this::setUp);
      setUpLaptop();
      for (int number = 1; number <= servers; number++) {
        root(
            number,
            "install -D /test/key.pub ~ann/.ssh/authorized_keys; echo 'ann ALL=NOPASSWD: ALL' > /etc/sudoers.d/ann");
        ann("ssh-keyscan node-%d %s >> .ssh/known_hosts"
                .formatted(number, bed.host(number).address()))
            .orThrow();
      }
      mirror(bed.images().reference("skep/web:1"), "library/busybox:1.37-musl");
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private void startContainer(Host host) {
    Path work = host.directory().resolve(CONTAINER);
    HostProcess process =
        host.start(
            ProcessSpec.of(
                CONTAINER,
                SCRIPTS.resolve(CONTAINER).toString(),
                images.get(bed.hosts().stream().map(Host::name).toList().indexOf(host.name())),
                work.toString(),
                shared.toString()));
    Wait.until(TIMEOUT, () -> work.resolve("init").toFile().length() > 0 || !process.isAlive());
    if (!process.isAlive()) {
      throw new TestBedException("the container did not start: " + process.logTail(10));
    }
  }

  /**
   * Runs {@code systemctl reboot} on a host, and returns when it has started all its services
   * again.
   */
  void reboot(int number) {
    root(number, "systemd-run --no-block systemctl reboot");
    Wait.until(TIMEOUT, () -> !isRunning(bed.host(number)));
    assertThat(isRunning(bed.host(number))).as("node-%d is still shutting down", number).isFalse();
    bootAgain(number);
  }

  /** Runs an operation, and meanwhile boots each host that has shut down. */
  <T> T whileRebooting(Supplier<T> operation) {
    CompletableFuture<T> result =
        CompletableFuture.supplyAsync(operation, task -> Thread.ofPlatform().start(task));
    Wait.until(
        TIMEOUT,
        () -> {
          IntStream.rangeClosed(1, bed.hosts().size())
              .filter(number -> !isRunning(bed.host(number)))
              .forEach(this::bootAgain);
          return result.isDone();
        });
    return result.join();
  }

  private static boolean isRunning(Host host) {
    return host.process(CONTAINER).filter(HostProcess::isAlive).isPresent();
  }

  private void bootAgain(int number) {
    Host host = bed.host(number);
    // The network namespace belongs to the test bed host, and must not survive the reboot.
    host.killHard();
    host.boot();
    startContainer(host);
    root(number, "systemctl start multi-user.target");
  }

  /** Stops a host without a shutdown. */
  void powerOff(int number) {
    Host host = bed.host(number);
    // This kills the container's processes immediately, and removes its cgroups.
    host.process(CONTAINER).orElseThrow().terminate();
    Wait.until(TIMEOUT, () -> host.process(CONTAINER).filter(HostProcess::isAlive).isEmpty());
    host.killHard();
  }

  private void setUp(Host host) {
    startContainer(host);
    exec(
            host,
            "root",
            """
            systemctl start multi-user.target
            useradd --create-home --password '*' --shell /bin/bash ann
            echo '{"registry-mirrors": ["http://%1$s"], "insecure-registries": ["%1$s"]}' > /etc/docker/daemon.json
            systemctl restart docker
            """
                .formatted(bed.registry().orElseThrow().address()))
        .orThrow();
  }

  private void setUpLaptop() {
    root(
        bed.hosts().size(),
        "usermod -aG docker ann; chown -R ann /test; tar -C /opt -xf /test/release/*.tar.gz;"
            + " ln -s /opt/skep/bin/skep /usr/local/bin/");
    ann("ln -s /test/release .; mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cp .ssh/*.pub /test/key.pub")
        .orThrow();
  }

  TestBed bed() {
    return bed;
  }

  /** Makes an image of the test bed's registry available under a name of Docker Hub. */
  void mirror(String image, String name) {
    ann("docker pull %1$s; docker tag %1$s %2$s; docker push %2$s"
            .formatted(image, bed.images().reference(name)))
        .orThrow();
  }

  /** Publishes a replacement for {@code postgres:17}. */
  void mirrorPostgres() {
    mirror(
        Objects.requireNonNull(
            ExampleImages.VOTING.publish(bed, Repository.PACKAGES).get("POSTGRES_IMAGE")),
        "library/postgres:17");
  }

  /** Copies the files of the latest Docker Engine, relative to /usr, to {@code /test/engine}. */
  void publishLatestEngine() {
    local("cp -a \"$1\" \"$0/engine\"", Engines.latestFiles(bed).toString());
  }

  /** Runs a script as ann on the laptop. Its standard error is part of the standard output. */
  ExecResult ann(String script) {
    return ann(script, TIMEOUT);
  }

  private ExecResult ann(String script, Duration timeout) {
    return exec(bed.hosts().getLast(), "ann", "exec 2>&1\n" + script, timeout);
  }

  /** Starts a script as ann on the laptop that can keep running during several commands. */
  CompletableFuture<ExecResult> startLoad(String script) {
    return CompletableFuture.supplyAsync(() -> ann(script, TIMEOUT.multipliedBy(4)));
  }

  /** Runs a script that must succeed as root on a host, and returns its output. */
  String root(int host, String script) {
    return exec(bed.host(host), "root", script).text();
  }

  private static ExecResult exec(Host host, String user, String script) {
    return exec(host, user, script, TIMEOUT);
  }

  private static ExecResult exec(Host host, String user, String script, Duration timeout) {
    String enter =
        "exec nsenter --target \"$(cat \"$0\")\" --all setpriv --reuid $1 --regid $1"
            + " --init-groups --reset-env bash -ec \"cd; $2\"";
    return host.exec(
        List.of(
            "sh",
            "-c",
            enter,
            host.directory().resolve(CONTAINER).resolve("init").toString(),
            user,
            script),
        timeout);
  }

  /** Runs a script on this machine. {@code $0} is the directory that the hosts see as /test. */
  void local(String script, String... arguments) {
    Command.of(List.of("bash", "-ec", script, shared.toString()), arguments).run(TIMEOUT).orThrow();
  }

  /**
   * Builds a web server on the laptop, deploys it, and returns its response through node-2. Its
   * page {@code cgi-bin/lookup} fetches the same response from the service by name.
   */
  String deployApplication() {
    ann("""
    mkdir app; cd app; echo hello > index.html
    mkdir cgi-bin; printf '#!/bin/sh\\necho; wget -qO- http://web/\\n' > cgi-bin/lookup; chmod +x cgi-bin/lookup
    printf 'FROM busybox:1.37-musl\\nCOPY . /www/\\nCMD ["httpd", "-f", "-h", "/www"]\\n' > Dockerfile
    echo 'services: {web: {build: ., init: true, ports: ["8080:80"], deploy: {replicas: 3}}}' > compose.yml
    skep apply -f compose.yml --build --wait
    """)
        .orThrow();
    return ann("curl -fsS -m 10 node-2:8080").text();
  }

  /** Packages {@link NextRelease} in ann's directory {@code next}. */
  void publishNextRelease() {
    NextRelease.compile(shared.resolve("classes"));
    local(
        "\"$1\" \"$0/release\" \"$0/classes\" \"$0/next\" \"$2\" \"$3\"",
        SCRIPTS.resolve("repackage").toString(),
        NextRelease.VERSION,
        System.getProperty("java.home"));
    ann("ln -s /test/next .").orThrow();
  }

  @Override
  public void close() {
    // A container removes its cgroups only if it is stopped gracefully.
    try (bed) {
      List<HostProcess> containers =
          bed.hosts().stream().flatMap(host -> host.process(CONTAINER).stream()).toList();
      containers.forEach(HostProcess::terminate);
      containers.forEach(container -> container.waitFor(TIMEOUT));
    }
  }

  /**
   * Publishes the images that the tutorial uses, and returns the URL of an empty Git repository.
   * The laptop also acts as the Git server and as the storage for backups.
   */
  String prepareTutorial() {
    mirrorPostgres();
    mirror(
        Objects.requireNonNull(
            ExampleImages.ROUTES.publish(bed, Repository.PACKAGES).get("PROXY_IMAGE")),
        "library/" + Ingress.Spec.DEFAULTS.image());
    mirror(
        Objects.requireNonNull(
            ExampleImages.BACKUP.publish(bed, Repository.PACKAGES).get("RESTIC_IMAGE")),
        BackupSpec.DEFAULT_IMAGE);
    root(
        bed.hosts().size(),
        """
        mkdir -p /srv/git/cgi-bin; cd /srv/git; ln -s /usr/lib/git-core/git-http-backend cgi-bin/git
        git init --bare cluster.git; git -C cluster.git config http.receivepack true
        systemd-run -E GIT_PROJECT_ROOT=/srv/git -E GIT_HTTP_EXPORT_ALL=1 busybox httpd -f -h /srv/git
        git config --system user.name Ann; git config --system user.email ann@example.com
        """);
    ann("cp .ssh/id_ed25519.pub .ssh/authorized_keys; ssh-keyscan %s >> .ssh/known_hosts"
            .formatted(bed.hosts().getLast().name()))
        .orThrow();
    return "http://%s/cgi-bin/git/cluster.git".formatted(bed.hosts().getLast().name());
  }
}
