package dev.skep.api.wire.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.AcmeAccount;
import dev.skep.api.model.Autoscale;
import dev.skep.api.model.BackupHook;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.DecryptionKey;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RebalanceStatus;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackRevisionBuilder;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Verification;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.state.UnknownFeatureException;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PasswordFile;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.SessionMessage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StoreCodecTest {
  private static final String GOLDEN = "log-entry-1.cbor";

  /**
   * Returns a Raft log entry that covers every type that the log can contain. Do not change it,
   * because it must match the golden file.
   */
  private static LogEntry entryWithAllMutations() {
    ServiceSpec spec = Samples.spec("web", 3);
    ContainerSpec container =
        ContainerSpec.of("web:1")
            .env(List.of("A=b"))
            .stopGracePeriod(Duration.ofSeconds(3))
            .init(true)
            .mounts(List.of(Mount.of(Mount.Type.TMPFS, "", "/tmp", false)))
            .healthCheck(
                new HealthCheck(List.of("CMD", "true"), Duration.ofSeconds(1), null, null, null, 3))
            .secrets(
                List.of(new FileReference("s", Samples.id("s"), "digest", "s", "0", "0", 0444, "")))
            .build();
    List<Mutation> all =
        new ArrayList<>(
            Samples.create(
                spec.withTask(
                    spec.task()
                        .withContainer(container)
                        .withNetworks(
                            List.of(
                                new NetworkAttachment(
                                    "net", List.of("www"), Ipv4.parse("10.1.1.5")))))));
    all.add(
        new Mutation.Put(
            Samples.cluster()
                .withLastAllocation(
                    new Cluster.NetworkAllocation(Cidr.parse("10.0.1.0/24"), 4097))));
    all.add(new Mutation.Put(Samples.node("n")));
    Volume volume = Volume.bound(Metadata.of(Samples.id("v"), "data", Map.of()), Samples.node("n"));
    all.add(new Mutation.Put(volume.withMove(new Volume.Move(Samples.id("m"), Samples.id("1")))));
    all.add(new Mutation.Put(Samples.task("web", 1)));
    all.add(
        new Mutation.Put(
            new Blob(Metadata.of(Samples.id("b"), "", Map.of()), Samples.encrypted("cipher"))));
    all.add(
        new Mutation.Put(
            Stack.of(
                Metadata.of(Samples.id("st"), "st", Map.of()),
                "services: {}",
                List.of(
                    StackRevisionBuilder.builder()
                        .number(1)
                        .appliedAt(Instant.EPOCH)
                        .services(Map.of("web", Samples.id("web@1")))
                        .build()))));
    all.add(new Mutation.AssignTask(Samples.id("t"), Samples.id("n"), "because"));
    all.add(new Mutation.SetDesiredState(Samples.id("t"), TaskState.SHUTDOWN));
    all.add(
        new Mutation.ReportTask(
            Samples.id("t"),
            null,
            new Task.Status(
                TaskState.FAILED,
                Instant.EPOCH,
                "started",
                "boom",
                new Task.ContainerStatus("abc", 0, 3),
                List.of(),
                null,
                null)));
    all.add(new Mutation.ReportNode(Samples.id("n"), new Node.Status(Node.State.DOWN, "m", "a")));
    all.add(new Mutation.DescribeNode(Samples.id("n"), Node.Description.unknown("n")));
    all.add(
        new Mutation.ReportUpdate(
            Samples.id("web"),
            UpdateStatus.updating(Samples.id("web@1"), Instant.EPOCH, 3).completed(Instant.EPOCH)));
    Network.Spec networkSpec =
        new Network.Spec(
            "overlay",
            false,
            false,
            false,
            Map.of(),
            List.of("10.1.0.0/16"),
            List.of("10.1.0.9"),
            List.of("10.1.1.0/24"));
    all.add(
        new Mutation.Put(
            new Network(Metadata.of(Samples.id("net"), "net", Map.of()), networkSpec)));
    all.add(
        new Mutation.AllocateNetwork(
            Samples.id("net"),
            4096,
            List.of(
                new Network.Subnet(
                    Cidr.parse("10.1.0.0/16"),
                    Ipv4.parse("10.1.0.9"),
                    Cidr.parse("10.1.1.0/24")))));
    all.add(
        new Mutation.AllocateLoadBalancers(
            Samples.id("net"),
            List.of(
                new Network.LoadBalancer(Samples.id("n"), Ipv4.parse("10.1.1.1"), null),
                new Network.LoadBalancer(
                    Samples.id("o"), Ipv4.parse("10.1.1.3"), Cidr.parse("10.1.1.8/29"))),
            List.of(Samples.id("m"))));
    all.add(
        new Mutation.AllocateService(
            Samples.id("web"),
            Samples.id("web@1"),
            new ServiceEndpoint(
                List.of(new ServiceEndpoint.VirtualAddress("net", Ipv4.parse("10.1.1.2"))),
                List.of(
                    new ServiceSpec.PublishedPort(
                        Protocol.TCP,
                        80,
                        30_000,
                        ServiceSpec.PublishedPort.PublishMode.INGRESS)))));
    all.add(new Mutation.AllocateTask(Samples.id("t"), List.of(Ipv4.parse("255.1.1.3"))));
    all.add(
        new Mutation.SetWaitReason(
            Kind.TASK,
            Samples.id("t"),
            ReasonCode.NO_SUITABLE_NODE
                .of("1 node not available for new tasks", 1)
                .causedBy(ReasonCode.NODE_DOWN.of(1))));
    all.add(
        new Mutation.EmitEvent(
            Event.of("test", Kind.TASK, Samples.id("t"), "web.1", EventReason.SCALED_UP, "because")
                .withReason("Tested")));
    all.add(new Mutation.SetTaskRevision(Samples.id("t"), Samples.id("web@1")));
    all.add(new Mutation.StartTerm(2, Samples.id("n")));
    all.add(new Mutation.RaiseFeatureLevel(1));
    all.add(new Mutation.Delete(Kind.TASK, Samples.id("t")));
    Precondition precondition = Precondition.absent(Kind.STACK, Samples.id("st"));
    return new LogEntry(
        new Transaction(Samples.id("tx"), List.of(precondition), all, 2),
        Instant.parse("2026-01-01T12:00:00.000000001Z"));
  }

  @Test
  void roundTripsLogEntry() {
    LogEntry entry = entryWithAllMutations();
    assertThat(StoreCodec.decodeEntry(StoreCodec.encode(entry))).isEqualTo(entry);
  }

  /**
   * If this test fails, running clusters could not read their Raft logs. Raise the feature level
   * instead of changing the format.
   */
  @Test
  void encodingMatchesGoldenFile() throws IOException {
    assertMatchesGoldenFile(entryWithAllMutations(), GOLDEN);
  }

  /** Returns a Raft log entry with routes and their resources. It must match its golden file. */
  private static LogEntry entryWithRoutes() {
    Metadata meta = Metadata.of(Samples.id("default"), "default", Map.of());
    SealedValue key = Samples.encrypted("key");
    Instant time = Instant.ofEpochSecond(9);
    ServiceSpec spec = Samples.spec("web", 1).withRoutes(routes());
    Ingress.Spec ingress =
        new Ingress.Spec(
            "haproxy:3",
            List.of("node.role==worker"),
            8080,
            8443,
            List.of("10.0.0.0/8"),
            List.of(),
            true,
            new Ingress.Acme("https://acme.test/dir", "a@b.test", "pem", false),
            false);
    RouteCertificate certificate =
        new RouteCertificate(
            meta,
            new RouteCertificate.Issued("source", "chain", key, "issuer", time, time, time),
            new RouteCertificate.Order("source", "https://acme.test/1", Bytes.utf8("public"), key),
            new RouteCertificate.Failure("source", "Reason", "message", 2, time));
    List<Mutation> all = new ArrayList<>(Samples.create(spec));
    all.add(new Mutation.Put(new Ingress(meta, ingress)));
    all.add(new Mutation.Put(certificate));
    all.add(new Mutation.Put(new AcmeAccount(meta, Bytes.utf8("public"), key, "thumbprint")));
    return new LogEntry(new Transaction(Samples.id("tx"), List.of(), all, 2), time);
  }

  private static List<Route> routes() {
    FileReference secret = Route.secret("s").withObject(Samples.id("s")).withDigest("digest");
    return List.of(
        Route.of("a.test", 80),
        Route.of("b.test", 0).withRedirect("https://a.test").withTls(Route.Tls.NONE),
        Route.of("c.test", 81)
            .withPath("/api")
            .withProtocol(Route.BackendProtocol.GRPC)
            .withStripPrefix(true)
            .withBasicAuth(secret)
            .withAllow(List.of("::1"))
            .withTimeout(Duration.ofSeconds(5))
            .withWebsocketTimeout(Duration.ofHours(2))
            .withTlsCertificate(secret)
            .withTlsKey(secret));
  }

  @Test
  void encodingOfRoutesMatchesGoldenFile() throws IOException {
    assertMatchesGoldenFile(entryWithRoutes(), "routes-1.cbor");
  }

  @Test
  void encodingOfAutoscalingMatchesGoldenFile() throws IOException {
    Autoscale settings =
        new Autoscale(2, 9, 70, 80, 100, Duration.ofSeconds(30), Duration.ofMinutes(5));

    assertMatchesGoldenFile(
        entryOf(Samples.create(Samples.spec("web", 3).withAutoscale(settings))),
        "autoscale-1.cbor");
  }

  @Test
  void encodingOfTriggeredJobsMatchesGoldenFile() throws IOException {
    JobSpec manual =
        new JobSpec("", "UTC", JobSpec.Concurrency.FORBID, JobSpec.MissedFires.ONE, true, null, 10);
    JobSpec scheduled =
        new JobSpec(
            "15 4 * * *",
            "Europe/Berlin",
            JobSpec.Concurrency.QUEUE,
            JobSpec.MissedFires.SKIP,
            false,
            Duration.ofMinutes(5),
            3);
    Instant start = Instant.ofEpochSecond(200);
    Instant end = Instant.ofEpochSecond(300);
    List<JobHistory.Run> runs =
        List.of(
            new JobHistory.Run(1, 60, JobHistory.State.SUCCEEDED, start, end, ""),
            new JobHistory.Run(2, 120, JobHistory.State.FAILED, start, end, "exit 1"),
            new JobHistory.Run(3, 0, JobHistory.State.TIMED_OUT, start, end, "too slow"),
            new JobHistory.Run(4, 0, JobHistory.State.RUNNING, start, null, ""),
            new JobHistory.Run(5, 0, JobHistory.State.QUEUED, null, null, ""));
    List<Mutation> all = new ArrayList<>(Samples.create(Samples.spec("flush", 0).withJob(manual)));
    all.addAll(Samples.create(Samples.spec("report", 0).withJob(scheduled)));
    all.add(new Mutation.Put(service("flush").withJobHistory(JobHistory.EMPTY)));
    all.add(
        new Mutation.Put(
            service("report").withJobHistory(new JobHistory(end, true, runs, List.of(60L, 120L)))));

    assertMatchesGoldenFile(entryOf(all), "jobs-1.cbor");
  }

  @Test
  void encodingOfRebalancingMatchesGoldenFile() throws IOException {
    Instant time = Instant.ofEpochSecond(9);
    Cluster cluster = Samples.cluster();
    Node node = Samples.node("n");
    Task task = Samples.task("web", 1).withMoveTarget(node.id());
    var completed = new RebalanceStatus(RebalanceStatus.State.COMPLETED, time, 2, "done");
    var failed = new RebalanceStatus(RebalanceStatus.State.FAILED, time, 1, "node is down");
    List<Mutation> all =
        List.of(
            new Mutation.Put(cluster.withSpec(cluster.spec().withAutoRebalance(true))),
            new Mutation.Put(node.withStatus(node.status().withArrivedAt(time))),
            new Mutation.Put(service("web").withRebalance(completed)),
            new Mutation.Put(task.withEviction(Task.EvictionCause.MOVE_ABANDONED)),
            new Mutation.SetDesiredState(
                task.id(), TaskState.SHUTDOWN, Task.EvictionCause.REBALANCED),
            new Mutation.ReportRebalance(task.service(), RebalanceStatus.REQUESTED),
            new Mutation.ReportRebalance(task.service(), failed));

    assertMatchesGoldenFile(entryOf(all), "rebalance-1.cbor");
  }

  @Test
  void encodingOfBackupsMatchesGoldenFile() throws IOException {
    Instant time = Instant.ofEpochSecond(9);
    Node node = Samples.node("n");
    Id operation = Samples.id("operation");
    var repository =
        new BackupSpec.Repository("s3:host/bucket", Map.of("password", "p"), "eu", "pem", "hosts");
    var spec =
        new BackupSpec(
            "0 3 * * *",
            "Europe/Berlin",
            true,
            repository,
            List.of("db-*"),
            List.of("*.tmp"),
            List.of("age1"),
            Map.of("daily", 7),
            "0 5 * * 0",
            Duration.ofHours(1),
            "restic:1");
    var results =
        List.of(
            ScheduledBackup.Result.saved(
                    new SavedSnapshot("db-1", "1a2b3c4d", node.id(), Instant.EPOCH, false))
                .withComplete(true)
                .withPruned(true),
            ScheduledBackup.Result.failed("db-2", "node is down"));
    var restores =
        Stream.of(VolumeRestore.Phase.values())
            .map(phase ->
                new VolumeRestore(
                    operation, "copy", "db-1", "1a2b3c4d", node.id(), phase, time, "message"))
            .toList();
    ScheduledBackup plain = Samples.backup("plain");
    Volume volume = Volume.bound(Metadata.of(Samples.id("v"), "db-1", Map.of()), node);
    BackupHook hook = new BackupHook(List.of("sync"), true, Duration.ofMinutes(5));
    List<Mutation> all = new ArrayList<>(Samples.create(Samples.spec("db", 1).withBackup(hook)));
    all.add(new Mutation.Put(plain.withSpec(plain.spec().withImage("restic:1"))));
    all.add(
        new Mutation.Put(
            new ScheduledBackup(
                plain.meta(),
                spec,
                JobHistory.EMPTY.enqueue(time),
                results,
                restores,
                time,
                List.of(new SavedSnapshot("db-1", "1a2b3c4d", node.id(), time, true)),
                new Verification(
                    JobHistory.EMPTY.enqueue(time),
                    List.of(new Verification.Result("db-1", "1a2b3c4d", "damaged")),
                    time),
                null)));
    all.add(new Mutation.Put(volume.withHold(new Volume.Hold(operation, time))));
    all.add(new Mutation.Put(volume.withHold(new Volume.Hold(operation, null))));
    Reason canceled = ReasonCode.VOLUME_OPERATION_CANCELED.of();
    all.add(new Mutation.Put(volume.withMoveFailure(canceled)));
    all.add(new Mutation.Put(plain.withRestores(List.of(restores.getFirst().fail(canceled)))));
    all.add(new Mutation.Put(Samples.task("db", 1).withDisplacement(true)));
    all.add(new Mutation.Delete(Kind.BACKUP, plain.id()));
    assertMatchesGoldenFile(entryOf(all), "backups-1.cbor");
  }

  private static Service service(String name) {
    return Service.create(Metadata.of(Samples.id(name), name, Map.of()), Samples.id(name + "@1"));
  }

  private static LogEntry entryOf(List<Mutation> mutations) {
    return new LogEntry(Transaction.of(Samples.id("tx"), mutations), Instant.EPOCH);
  }

  private static void assertMatchesGoldenFile(LogEntry entry, String golden) throws IOException {
    Path file = Path.of("src/test/resources/golden", golden);
    if (Boolean.getBoolean("skep.golden.write")) {
      Files.write(file, StoreCodec.encode(entry));
    }
    byte[] bytes = Files.readAllBytes(file);

    assertThat(StoreCodec.decodeEntry(bytes)).isEqualTo(entry);
    assertThat(StoreCodec.encode(entry)).isEqualTo(bytes);
  }

  @Test
  void roundTripsProxyUpdate() {
    List<ProxyConfig.ProxyRoute> routes = new ArrayList<>();
    for (Route route : routes()) {
      PasswordFile users =
          route.basicAuth() == null ? PasswordFile.EMPTY : new PasswordFile(Map.of("a", "hash"));
      routes.add(new ProxyConfig.ProxyRoute(Samples.id("web"), "web", route, users));
    }
    List<ProxyConfig.VirtualHost> hosts =
        List.of(
            new ProxyConfig.VirtualHost("a.test", Route.Issuer.ACME, "digest", routes),
            new ProxyConfig.VirtualHost("b.test", Route.Issuer.NONE, "", routes));
    for (SessionMessage update :
        List.of(
            new SessionMessage.ProxyUpdate(
                new ProxyConfig(443, List.of(), List.of(), false, "", List.of(), false), List.of()),
            new SessionMessage.ProxyUpdate(
                new ProxyConfig(
                    8443, List.of("::1"), List.of("10.0.0.1"), true, "thumbprint", hosts, true),
                List.of(new SessionMessage.Payload("digest", Bytes.utf8("pem")))))) {
      assertThat(SessionCodec.decode(SessionCodec.encode(update))).isEqualTo(update);
    }
  }

  @Test
  void roundTripsNotificationWithDeliveryStatus() {
    Notification.Spec spec =
        new Notification.Spec(
            "https://a",
            List.of(Kind.TASK),
            List.of("w*"),
            List.of(),
            "{}",
            Map.of("A", "b"),
            "k",
            "pem");
    Metadata meta = Metadata.of(Samples.id("chat"), "chat", Map.of());
    LogEntry entry =
        new LogEntry(
            Transaction.of(
                Samples.id("tx"),
                List.of(new Mutation.Put(new Notification(meta, spec, 7, "it is down")))),
            Instant.EPOCH);
    assertThat(StoreCodec.decodeEntry(StoreCodec.encode(entry))).isEqualTo(entry);
  }

  @Test
  void roundTripsGitSourcesAndDecryptionKey() {
    GitSource plain = Samples.source("plain");
    GitSync sync =
        Samples.sync(RolloutOutcome.FAILED)
            .withSelfHeal(true)
            .withRevision(7)
            .withMessage("it crashed")
            .withChanges(List.of("updated"))
            .withProblems(List.of("a warning"))
            .withServices(List.of(Samples.id("web")))
            .withMonitored(List.of(Samples.id("db")))
            .withMonitor(Duration.ofSeconds(5));
    GitSource full =
        Samples.source("full")
            .reconfigure(
                plain
                    .spec()
                    .withPath("prod")
                    .withPrune(true)
                    .withVariables(Map.of("A", "b"))
                    .withProfiles(List.of("debug"))
                    .withAccess(Access.deployer(List.of("shop-*"), Access.Grant.HOST_PORTS))
                    .withCredentials(new GitSourceSpec.Credentials("u", "t", "ca", "k", "hosts"))
                    .withAllowedSigners(List.of("signer"))
                    .withWebhookSecret("hook"))
            .withSyncs(List.of(Samples.sync(RolloutOutcome.REJECTED).withDigest(""), sync))
            .withError(new GitSource.FetchError("Timeout", "no answer", 2, Instant.EPOCH))
            .withDrift(List.of(new GitSource.Difference(Kind.SERVICE, "web", "", "removed", "")));
    DecryptionKey key =
        new DecryptionKey(
            Metadata.of(Samples.id("key"), "key", Map.of()),
            "age1",
            Samples.encrypted("identity"),
            List.of("*"));
    List<Mutation> puts =
        List.of(new Mutation.Put(plain), new Mutation.Put(full), new Mutation.Put(key));
    LogEntry entry = new LogEntry(Transaction.of(Samples.id("tx"), puts), Instant.EPOCH);

    assertThat(StoreCodec.decodeEntry(StoreCodec.encode(entry))).isEqualTo(entry);
  }

  @Test
  void roundTripsRegistryLoginsOfServiceAndCluster() {
    PayloadVersion credentials = new PayloadVersion("digest", Samples.id("b"), 7);
    List<RegistryLogin> logins =
        List.of(new RegistryLogin("reg:5000", credentials, Instant.ofEpochSecond(9)));
    Service service =
        Service.create(Metadata.of(Samples.id("web"), "web", Map.of()), Samples.id("web@1"));
    LogEntry entry =
        new LogEntry(
            Transaction.of(
                Samples.id("tx"),
                List.of(
                    new Mutation.Put(Samples.cluster().withLogins(logins)),
                    new Mutation.Put(service.withLogins(logins)))),
            Instant.EPOCH);
    assertThat(StoreCodec.decodeEntry(StoreCodec.encode(entry))).isEqualTo(entry);
  }

  @Test
  void roundTripsOptionalEngineOptionsAndDependencies() {
    EngineOptions options =
        new EngineOptions(
            true,
            List.of(new EngineOptions.Device("/dev/a", "/dev/b", "rw")),
            List.of(
                new EngineOptions.DeviceRequest(
                    "nvidia", -1, List.of(), List.of("gpu"), Map.of("a", "b"))),
            List.of("c 1:3 mr"),
            List.of("no-new-privileges:true"),
            Map.of("a", "b"),
            Map.of("size", "1G"),
            new EngineOptions.Namespaces("host", "host", "host", "host", "host", "/p"),
            new EngineOptions.Tuning(1, 2, 3, 4, 5, "0", -1, 0, true, -5, 10),
            1 << 20,
            "runsc",
            "example.test",
            EngineOptions.PullPolicy.NEVER);
    ServiceSpec plain = Samples.spec("web", 3);
    ServiceSpec withOptions =
        new ServiceSpec(
            plain.name(),
            plain.labels(),
            plain
                .task()
                .withContainer(plain.task().container().toBuilder().engine(options).build()),
            plain.mode(),
            plain.update(),
            plain.rollback(),
            plain.endpoint(),
            List.of(
                new ServiceSpec.Dependency(
                    "db", ServiceSpec.Dependency.Condition.SERVICE_HEALTHY, true, false)));
    for (ServiceSpec spec : List.of(plain, withOptions)) {
      LogEntry entry =
          new LogEntry(
              new Transaction(Samples.id("tx"), List.of(), Samples.create(spec), 2), Instant.EPOCH);
      byte[] bytes = StoreCodec.encode(entry);
      assertThat(StoreCodec.decodeEntry(bytes)).isEqualTo(entry);
      assertThat(new String(bytes, StandardCharsets.ISO_8859_1).contains("securityOptions"))
          .isEqualTo(spec.equals(withOptions));
    }
  }

  @Test
  void requiresUpgradeForUnknownFieldTypeOrFormatVersion() {
    byte[] good = StoreCodec.encode(entryWithAllMutations());
    byte[] otherFormat = good.clone();
    otherFormat[0] = 99;
    byte[] otherField =
        new String(good, StandardCharsets.ISO_8859_1)
            .replace("proposedAt", "proposedBy")
            .getBytes(StandardCharsets.ISO_8859_1);
    byte[] otherType =
        new String(good, StandardCharsets.ISO_8859_1)
            .replace("assign-task", "assign-tusk")
            .getBytes(StandardCharsets.ISO_8859_1);
    for (byte[] bad : List.of(otherFormat, otherField, otherType, new byte[0])) {
      assertThatThrownBy(() -> StoreCodec.decodeEntry(bad))
          .isInstanceOf(UnknownFeatureException.class)
          .hasMessageContaining("upgrade skepd");
    }
  }

  @Test
  void sessionMessagesTolerateUnknownFields() {
    SessionMessage heartbeat = new SessionMessage.Heartbeat(7);
    byte[] bytes =
        Mappers.LENIENT.writeValueAsBytes(
            Map.of("type", "heartbeat", "networkRevision", 7, "fromTheFuture", "x"));
    assertThat(SessionCodec.decode(bytes)).isEqualTo(heartbeat);
    assertThat(SessionCodec.decode(SessionCodec.encode(heartbeat))).isEqualTo(heartbeat);
  }

  @Test
  void tunnelRejectionOfTheFirstReleaseIsRetryableOnlyDuringARenewal() {
    Map.of("it is renewing its certificate; try again", true, "it is not connected", false)
        .forEach((reason, retryable) -> {
          byte[] bytes =
              Mappers.LENIENT.writeValueAsBytes(
                  Map.of("type", "tunnel-rejected", "token", "t", "reason", reason));
          assertThat(SessionCodec.decode(bytes))
              .isInstanceOfSatisfying(
                  SessionMessage.TunnelRejected.class,
                  rejection -> assertThat(rejection.retryable()).isEqualTo(retryable));
        });
    SessionMessage current = new SessionMessage.TunnelRejected("t", "it is away", true);
    assertThat(SessionCodec.decode(SessionCodec.encode(current))).isEqualTo(current);
  }

  @Test
  void roundTripsEmptyPayload() {
    SessionMessage files =
        new SessionMessage.Assignments(
            1,
            true,
            List.of(),
            List.of(),
            List.of(new SessionMessage.Payload("digest", Bytes.EMPTY)));
    assertThat(SessionCodec.decode(SessionCodec.encode(files))).isEqualTo(files);
  }

  @Test
  void distinguishesUnknownMessageTypeFromCorruptMessage() {
    byte[] newer = Mappers.LENIENT.writeValueAsBytes(Map.of("type", "from-the-future", "x", 1));
    assertThatThrownBy(() -> SessionCodec.decode(newer))
        .isInstanceOfSatisfying(
            UnknownMessageException.class,
            unknown -> assertThat(unknown.type()).isEqualTo("from-the-future"));
    for (Map<String, ?> corrupt :
        List.of(Map.of("x", 1), Map.of("type", "a\nb"), Map.of("type", "x".repeat(1_000)))) {
      assertThatThrownBy(() -> SessionCodec.decode(Mappers.LENIENT.writeValueAsBytes(corrupt)))
          .isInstanceOf(IllegalArgumentException.class)
          .isNotInstanceOf(UnknownMessageException.class);
    }
  }

  @Test
  void payloadToStringOmitsContent() {
    Bytes secret = Bytes.utf8("hunter2");
    assertThat(new SessionMessage.Payload("d", secret).toString()).doesNotContain("hunter2");
  }

  @Test
  void apiJsonUsesPlainStringsAndOmitsDerivedProperties() {
    String json = ApiCodec.encode(Samples.task("web", 1));
    assertThat(json)
        .contains("\"id\":\"" + Samples.id("web.1") + "\"")
        .contains("\"desired\":\"RUNNING\"")
        .doesNotContain("\"completion\"");
    assertThat(ApiCodec.decode(json, Task.class)).isEqualTo(Samples.task("web", 1));
    assertThat(ApiCodec.decode("\"" + Samples.id("x") + "\"", Id.class)).isEqualTo(Samples.id("x"));
  }

  @Test
  void snapshotIsNotFlushedPerResource() throws IOException {
    List<Mutation> nodes =
        IntStream.range(0, 100)
            .<Mutation>mapToObj(i -> new Mutation.Put(Samples.node("n" + i)))
            .toList();
    ClusterState state =
        ClusterState.EMPTY
            .apply(new LogEntry(Transaction.of(Samples.id("nodes"), nodes), Instant.EPOCH))
            .state();
    AtomicInteger flushes = new AtomicInteger();
    StoreCodec.writeSnapshot(
        state,
        new ByteArrayOutputStream() {
          @Override
          public void flush() {
            flushes.incrementAndGet();
          }
        });
    assertThat(state.nodes()).hasSize(100);
    assertThat(flushes).hasValueLessThan(5);
  }

  @Test
  void encodesMessagesThatAreTruncatedInsideASurrogatePair() {
    String text = "🐝".repeat(Task.Status.MAX_MESSAGE_LENGTH);
    Id task = Samples.id("task");
    List<Mutation> mutations =
        List.of(
            new Mutation.EmitEvent(
                Event.of("task", Kind.TASK, task, "web.1", EventReason.TASK_FAILED, text)),
            new Mutation.ReportTask(
                task, null, Task.Status.of(TaskState.FAILED, "").withError(text)));
    LogEntry entry = new LogEntry(Transaction.of(task, mutations), Instant.EPOCH);

    assertThat(StoreCodec.decodeEntry(StoreCodec.encode(entry))).isEqualTo(entry);
  }
}
