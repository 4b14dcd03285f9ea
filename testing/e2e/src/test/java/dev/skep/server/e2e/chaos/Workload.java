package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.write;

import dev.skep.server.GitServer;
import dev.skep.server.e2e.chaos.Event.JobLogEntry;
import dev.skep.server.e2e.chaos.Event.MemberReport;
import dev.skep.server.e2e.chaos.Event.Revision;
import dev.skep.server.e2e.chaos.Event.ScheduledRun;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import tools.jackson.databind.JsonNode;

/**
 * The applications that run during the chaos test. Their manifests are resources of this package,
 * with placeholders of the form {@code @NAME@}.
 */
final class Workload implements AutoCloseable {
  static final String STACK = "shop";
  static final String DATABASE = "shop_db";
  static final String LEDGER = "shop_ledger";
  static final String WEB = "shop_web";
  static final String VOLUME = "shop_data";

  static final String JOB = "shop_report";
  static final String BACKUP = "data";
  static final String SOURCE = "site";

  /** The description of {@link #startBackups} in the history. */
  static final String FIRST_BACKUP = "the first backup";

  static final String LEDGER_ROUTE = "ledger.internal";
  static final String WEB_ROUTE = "web.internal";
  static final String SITE_ROUTE = "site.internal";

  /** The port that the web service publishes on 127.0.0.1. */
  static final int LOOPBACK_PORT = 8080;

  private static final String FOLLOWED_TAG = "chaos/followed:latest";
  private static final String STACK_FILE = "stack.yml";

  /** The entrypoint of a broken version, which fails immediately. */
  private static final String BROKEN_ENTRYPOINT = "/bin/false";

  /** The behavior of a followed image. One that crashes later passes its update. */
  enum Release {
    WORKING,
    BROKEN,
    CRASHING_LATER
  }

  private final ChaosCluster cluster;
  private final Recorder recorder;
  private final Path files;

  /** A directory that all hosts share, like a network file system. */
  private final Path shared;

  private final Map<String, String> values = new ConcurrentHashMap<>();
  private final AtomicInteger version = new AtomicInteger();
  private final Set<Event> collected = new HashSet<>();
  private final Pushes pushes;
  private final Journal journal;
  private final Mounts mounts;
  private final Orders orders;
  private final SharedLog memberLog;
  private final Receiver receiver;
  private final SignIns signIns;
  private final GitServer git;
  private final GitServer.Repository repository;

  /** The digest of the last working image with the followed tag, or empty if nothing follows it. */
  private volatile String followedDigest = "";

  Workload(ChaosCluster cluster, Recorder recorder) {
    this.cluster = cluster;
    this.recorder = recorder;
    this.files = cluster.bed().directory().resolve("workload");
    this.shared = files.resolve("shared");
    this.pushes = new Pushes(cluster, recorder, files);
    this.journal = new Journal(cluster, recorder, shared);
    this.mounts = new Mounts(cluster, recorder, shared, this::template);
    this.orders = new Orders(recorder, shared);
    this.memberLog = new SharedLog(shared.resolve("members.log"));
    this.receiver = new Receiver(cluster.bed().gateway(), recorder);
    this.signIns = new SignIns(cluster, recorder);
    this.git = new GitServer(files.resolve("git"), InetAddress.ofLiteral(cluster.bed().gateway()));
    this.repository = git.create(SOURCE);
  }

  ChaosCluster cluster() {
    return cluster;
  }

  Recorder recorder() {
    return recorder;
  }

  Path shared() {
    return shared;
  }

  Pushes pushes() {
    return pushes;
  }

  Journal journal() {
    return journal;
  }

  Mounts mounts() {
    return mounts;
  }

  Orders orders() {
    return orders;
  }

  Receiver receiver() {
    return receiver;
  }

  SignIns signIns() {
    return signIns;
  }

  Backups backups() {
    return new Backups(cluster, recorder, Objects.requireNonNull(values.get("POSTGRES_IMAGE")));
  }

  /**
   * Publishes the images in the test bed's registry.
   *
   * @param packages the cache directory for Debian packages
   */
  void publishImages(Path packages) {
    for (ExampleImages images :
        List.of(ExampleImages.VOTING, ExampleImages.ROUTES, ExampleImages.BACKUP)) {
      values.putAll(images.publish(cluster.bed(), packages));
    }
    values.put("WEB_IMAGE", cluster.bed().images().reference("skep/web:1"));
  }

  /** Deploys the stacks, and waits until they run. */
  void deploy() {
    Host host = cluster.bed().host(1);
    write(shared.resolve("job.log"), "");
    values.put("SHARED", shared.toString());
    values.put("LOOPBACK_PORT", String.valueOf(LOOPBACK_PORT));
    values.put("FLOATING_ADDRESS", cluster.floatingAddress());
    values.put("RECEIVER", receiver.url());
    values.put("QUERY", Rows.QUERY);
    write(journal.settings().resolve("empty"), "");
    values.put("JOURNAL_SETTINGS", journal.settings().toString());
    cluster.skep(host, "apply", "-f", render("cluster.yml").toString()).orThrow();
    values.put("PUSHED_IMAGE", push(host, "shop:1", "LABEL pushed=true"));
    values.put("VOLUME_IMAGE", push(host, "mounts:1", "VOLUME /data/image"));
    values.put("LOCAL", cluster.localDirectory().toString());
    write(shared.resolve("mounts.sh"), template("mounts.sh"));
    render("append.sh");
    write(shared.resolve("order"), template("order.sh"));
    orders.prepare();
    write(shared.resolve("report.sh"), template("report.sh"));
    cluster.skep(host, "apply", "-f", writeStack(false).toString()).orThrow();
    write(shared.resolve("journal.sh"), template("journal.sh"));
    cluster.skep(host, "apply", "-f", render("journal.yml").toString()).orThrow();
    commit(false);
    cluster
        .skep(
            host,
            "git",
            "add",
            SOURCE,
            repository.httpUrl(),
            "--interval=5s",
            "--prune",
            "--detach")
        .orThrow();
    cluster
        .skep(
            host,
            "secret",
            "create",
            "restic",
            write(files.resolve("password"), "chaos").toString())
        .orThrow();
    cluster.skep(host, "wait", "stack", STACK, "--timeout=3m").orThrow();
  }

  /** Pushes the web image with one more instruction to the cluster, and returns its reference. */
  private String push(Host host, String tag, String instruction) {
    Path dockerfile =
        write(
            files.resolve("image/Dockerfile"),
            "FROM %s\n%s\n".formatted(values.get("WEB_IMAGE"), instruction));
    host.docker("build", "--tag=" + tag, dockerfile.resolveSibling("").toString()).orThrow();
    return cluster.skep(host, "image", "push", tag).orThrow().text();
  }

  /** Applies the floating address and the alerts. */
  void deployMonitoring() {
    cluster.operate("apply", "-f", render("monitoring.yml").toString()).orThrow();
  }

  /** Applies a stack that needs this release's feature level. */
  ExecResult deployNewFeatures() {
    return cluster.operate("apply", "-f", render("new-features.yml").toString());
  }

  /** Suspends or resumes the scheduled runs of the backup, which stop the database. */
  void suspendBackups(boolean suspend) {
    Path file =
        write(files.resolve("backup.yml"), template("backup.yml") + "  suspend: " + suspend);
    cluster.operateUntilAccepted("apply", "-f", file.toString());
  }

  /** Deploys the clustered service, and waits until its three members are ready. */
  void deployMembers() {
    write(shared.resolve("member.sh"), template("member.sh"));
    cluster.skep("apply", "-f", writeMembers().toString(), "--wait", "--timeout=3m").orThrow();
  }

  /** Deploys a stack that follows its image tag, and that depends on the Git source's stack. */
  void deployFollower() {
    moveTag(Release.WORKING);
    values.put("FOLLOWED_IMAGE", cluster.bed().images().reference(FOLLOWED_TAG));
    cluster
        .skep("apply", "-f", render("follower.yml").toString(), "--wait", "--timeout=3m")
        .orThrow();
  }

  /** Adds the identity provider of a pipeline. */
  void addIdentityProvider() {
    Path manifest = write(files.resolve("provider.yml"), signIns.manifest());
    cluster.skep("apply", "-f", manifest.toString()).orThrow();
    signIns.start();
  }

  /** Pushes a new image with the followed tag. */
  synchronized void moveTag(Release release) {
    boolean broken = release != Release.WORKING;
    String[] command =
        switch (release) {
          case WORKING -> new String[] {"skep-pause"};
          case BROKEN -> new String[] {BROKEN_ENTRYPOINT};
          case CRASHING_LATER -> new String[] {"sh", "-c", "sleep 10; exit 1"};
        };
    Image image = Image.of(FOLLOWED_TAG, command).label("pushed", Instant.now().toString());
    cluster.bed().images().publish(List.of(image));
    String digest = cluster.bed().images().digest(image);
    followedDigest = broken ? followedDigest : digest;
    recorder.note("pushed the digest %.19s (%s)".formatted(digest, release));
  }

  /** Returns whether the follower has the last working image, or was not deployed. */
  boolean hasFollowedTag() {
    return followedDigest.isEmpty()
        || cluster
            .getFromAny("/services/follower_app")
            .filter(
                view -> view.path("service").path("image").asString("").endsWith(followedDigest))
            .isPresent();
  }

  /** Writes a new version of the clustered service, and returns the file. */
  Path writeMembers() {
    return write(
        files.resolve("quorum.yml"),
        template("quorum.yml").replace("@VERSION@", Instant.now().toString()));
  }

  /** Adds the new reports of the clustered service's members to the history. */
  void collectMemberReports() {
    memberLog.collect((time, fields) ->
        recorder.add(
            new MemberReport(
                time,
                MemberReport.Phase.valueOf(fields.get(0)),
                Integer.parseInt(fields.get(1)),
                fields.get(2),
                fields.get(3),
                fields.get(4))));
  }

  /** Creates the backup and its first snapshots. The ledger must have its table by now. */
  void startBackups() {
    ChaosCluster.await("the first entry of the journal", journal::hasEntries);
    Command.of("mkdir", shared.resolve("repository").toString()).run().orThrow();
    cluster.skep("apply", "-f", render("backup.yml").toString()).orThrow();
    ChaosCluster.await(
        "the first run of the backup",
        () -> {
          // A scheduled run that starts first makes the manual one unnecessary.
          List<String> states =
              cluster.getFromAny("/backups/" + BACKUP).stream()
                  .flatMap(view -> view.path("runs").valueStream())
                  .map(run -> run.path("state").asString())
                  .toList();
          return states.contains("succeeded")
              || (!states.contains("running")
                  && cluster.operate("backup", "run", "--wait", BACKUP).succeeded())
              || ChaosCluster.retryLater();
        });
  }

  /** Writes the stack file with a new version of its web service, and returns the file. */
  Path writeStack(boolean broken) {
    newVersion("shop.yml", WEB_ROUTE, broken)
        .forEach((name, content) -> write(files.resolve(name), content));
    return files.resolve(STACK_FILE);
  }

  /** Writes the file of a stack that mounts two volumes on one host, and returns the file. */
  Path writePreview(Host host) {
    return write(
        files.resolve("preview.yml"), template("preview.yml").replace("@NODE@", host.name()));
  }

  /** Writes the file of a stack that runs a shell script on one host, and returns the file. */
  Path writeNeighbor(String stack, Host host, String script) {
    return write(
        files.resolve(stack + ".yml"),
        template("neighbor.yml")
            .replace("@STACK@", stack)
            .replace("@NODE@", host.name())
            .replace("@SCRIPT@", script));
  }

  /** Pushes a new version of the Git source's stack, and returns the commit's ID. */
  String commit(boolean broken) {
    newVersion("site.yml", SITE_ROUTE, broken).forEach(repository::write);
    String commit = repository.push("Change the site");
    recorder.note("pushed %s commit %.8s".formatted(broken ? "the broken" : "the working", commit));
    return commit;
  }

  /** Pushes a version of the Git source's stack that passes its health check, but returns 500. */
  void commitBadRelease() {
    newVersion("site.yml", SITE_ROUTE, false).forEach(repository::write);
    repository.write("page.sh", template("error.sh"));
    recorder.note("pushed the bad release %.8s".formatted(repository.push("Change the page")));
  }

  /** Returns whether the API's view of a service shows a broken version of the web service. */
  static boolean isBroken(JsonNode service) {
    return service.required("labels").path("entrypoint").asString("").equals(BROKEN_ENTRYPOINT);
  }

  /** Switches the CPU load of the autoscaled service on or off. */
  synchronized void toggleLoad() {
    Path flag = shared.resolve("load");
    if (!flag.toFile().delete()) {
      write(flag, "");
    }
  }

  /**
   * Returns the host to which the ledger's volume is bound, or the first host if that is unknown.
   */
  Host databaseHost() {
    return cluster.hostOrFirst(databaseNode());
  }

  /** Returns the name of the ledger's node, or an empty string if it is unknown. */
  String databaseNode() {
    return databaseVolume().map(volume -> volume.path("node").asString("")).orElse("");
  }

  /** Returns whether a manager reports a move of the ledger's volume. */
  boolean isDatabaseMoving() {
    return databaseVolume().filter(it -> it.path("move").path("phase").isString()).isPresent();
  }

  private Optional<JsonNode> databaseVolume() {
    return cluster.getFromAny("/volumes/" + VOLUME);
  }

  /** Adds the runs of the job and the backup to the history. */
  void collectRuns() {
    // The log is read last, so that it has the end of every run that is listed as succeeded.
    List<Event> events = new ArrayList<>(runs("/jobs/", JOB));
    events.addAll(runs("/backups/", BACKUP));
    List<String> log =
        Command.of("cat", shared.resolve("job.log").toString())
            .run()
            .orThrow()
            .stdout()
            .lines()
            .toList();
    for (String line : log) {
      String[] fields = line.split(" ", -1);
      events.add(
          new JobLogEntry(
              Instant.ofEpochSecond(Long.parseLong(fields[2])),
              Integer.parseInt(fields[1]),
              fields[0].equals("finished")));
    }
    events.stream().filter(collected::add).forEach(recorder::add);
  }

  private List<ScheduledRun> runs(String path, String owner) {
    return cluster.getFromAny(path + owner).stream()
        .flatMap(view -> view.path("runs").valueStream())
        .filter(run -> run.path("dueAt").isString())
        .map(run ->
            new ScheduledRun(
                Instant.parse(run.path("dueAt").asString()),
                owner,
                run.path("number").asInt(),
                run.path("state").asString().equals("succeeded")))
        .toList();
  }

  /** Returns the content of each file of a project's next version, by its relative path. */
  private Map<String, String> newVersion(String resource, String route, boolean broken) {
    int number = version.incrementAndGet();
    if (!broken) {
      recorder.add(new Revision(Instant.now(), route, number));
    }
    String stack =
        template(resource)
            .replace("@VERSION@", String.valueOf(number))
            .replace("@ENTRYPOINT@", broken ? BROKEN_ENTRYPOINT : "skep-web");
    return Map.ofEntries(
        Map.entry(STACK_FILE, stack),
        Map.entry("page.sh", template("page.sh")),
        Map.entry("version.txt", number + "\n"),
        Map.entry("content/version.txt", number + "\n"));
  }

  private Path render(String resource) {
    return write(files.resolve(resource), template(resource));
  }

  private String template(String resource) {
    try (InputStream content =
        Objects.requireNonNull(Workload.class.getResourceAsStream(resource), resource)) {
      String text = new String(content.readAllBytes(), StandardCharsets.UTF_8);
      for (Map.Entry<String, String> value : values.entrySet()) {
        text = text.replace("@" + value.getKey() + "@", value.getValue());
      }
      return text;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    receiver.close();
    signIns.close();
    git.close();
  }
}
