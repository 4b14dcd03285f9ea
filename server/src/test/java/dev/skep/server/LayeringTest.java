package dev.skep.server;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleNameEndingWith;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.resolvers.SelectedClassResolverFromClasspath;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import dev.skep.api.model.Volume;
import dev.skep.api.store.Store;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.util.TokenBucket;
import dev.skep.controllers.Controller;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.tunnel.PendingTunnel;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.access.AuditNotes;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.store.atomix.AtomixStore;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Enforces the dependency rules between layers. Each layer may depend only on the packages that are
 * listed for it.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LayeringTest {
  /** The product's classes. They need several hundred megabytes, so the field is not static. */
  private final JavaClasses skep = importProduct();

  private static final Pattern CLIENT_FACTORY =
      Pattern.compile(
          "Vertx\\.(create\\w+Client|httpClientBuilder)|\\.Bootstrap\\.<init>|\\.SocketChannel\\.open"
              + "|java\\.net\\.(http\\.HttpClient\\.new|Socket\\.<init>)");
  private static final String[] CONTROLLER_PACKAGES =
      Stream.of(
              "service",
              "ingress",
              "task",
              "nodeavailability",
              "rollingupdate",
              "rollback",
              "network",
              "certificate",
              "alert",
              "autoscale",
              "gitsync",
              "stack",
              "backup",
              "volume",
              "gc")
          .map(name -> "dev.skep.controllers." + name)
          .toArray(String[]::new);

  /** Other libraries are not read, because the rules need only the supertypes of JDK classes. */
  private static JavaClasses importProduct() {
    return ArchConfiguration.withThreadLocalScope(configuration -> {
      configuration.setClassResolver(SelectedClassResolverFromClasspath.class);
      configuration.setClassResolverArguments("java");
      return new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains("-tests.jar"))
          .withImportOption(location -> !location.contains("dev/skep/runner/"))
          .importPackages("dev.skep");
    });
  }

  private void assertDependsOnlyOn(String layer, String... allowed) {
    String[] packages = new String[allowed.length + 5];
    System.arraycopy(allowed, 0, packages, 0, allowed.length);
    packages[allowed.length] = layer + "..";
    packages[allowed.length + 1] = "java..";
    packages[allowed.length + 2] = "org.jspecify.annotations..";
    packages[allowed.length + 3] = "javax.net.ssl..";
    // These annotations are only used at compile time.
    packages[allowed.length + 4] = "io.soabase.recordbuilder.core..";
    classes()
        .that()
        .resideInAPackage(layer + "..")
        .should()
        .onlyDependOnClassesThat(
            JavaClass.Predicates.resideInAnyPackage(packages)
                .or(
                    DescribedPredicate.describe(
                        "arrays of primitives", LayeringTest::isPrimitiveOrPrimitiveArray)))
        .allowEmptyShould(true)
        .check(skep);
  }

  private static boolean isPrimitiveOrPrimitiveArray(JavaClass type) {
    return type.getBaseComponentType().isPrimitive();
  }

  @Test
  void apiDependsOnlyOnJacksonVavrCronUtilsAndConscrypt() {
    assertDependsOnlyOn(
        "dev.skep.api",
        "com.fasterxml.jackson.annotation..",
        "tools.jackson..",
        "io.vavr..",
        "com.cronutils..",
        "org.conscrypt",
        "javax.crypto..",
        "javax.security.auth.x500..");
  }

  @Test
  void manifestsDependOnlyOnApiYamlAndJsonSchemaLibraries() {
    assertDependsOnlyOn(
        "dev.skep.manifests",
        "dev.skep.api..",
        "dev.skep.schemas..",
        "com.networknt..",
        "tools.jackson.databind",
        "tools.jackson.databind.node",
        "org.snakeyaml..",
        "tools.jackson.core..",
        "tools.jackson.dataformat.yaml..");
  }

  @Test
  void controllersDependOnlyOnApi() {
    assertDependsOnlyOn("dev.skep.controllers", "dev.skep.api..");
  }

  @Test
  void controllersAreNamedConsistentlyAndResideInControllerPackages() {
    classes()
        .that()
        .implement(Controller.class)
        // The metrics wrapper only delegates to another controller.
        .and()
        .doNotHaveSimpleName("InstrumentedController")
        .should()
        .haveSimpleNameEndingWith("Controller")
        .andShould()
        .resideInAnyPackage(CONTROLLER_PACKAGES)
        .check(skep);
  }

  @Test
  void controllerPackagesDependOnlyOnApiAndSharedPackages() {
    for (String controllerPackage : CONTROLLER_PACKAGES) {
      assertDependsOnlyOn(
          controllerPackage,
          "dev.skep.api..",
          "dev.skep.controllers",
          "dev.skep.controllers.disruption",
          "dev.skep.controllers.health",
          "dev.skep.controllers.slots",
          "dev.skep.controllers.placement");
    }
    assertDependsOnlyOn(
        "dev.skep.controllers.slots",
        "dev.skep.api..",
        "dev.skep.controllers",
        "dev.skep.controllers.disruption",
        "dev.skep.controllers.placement");
    assertDependsOnlyOn(
        "dev.skep.controllers.health",
        "dev.skep.api..",
        "dev.skep.controllers.disruption",
        "dev.skep.controllers.slots",
        "dev.skep.controllers.placement");
    assertDependsOnlyOn(
        "dev.skep.controllers.disruption", "dev.skep.api..", "dev.skep.controllers.placement");
    assertDependsOnlyOn("dev.skep.controllers.placement", "dev.skep.api..", "dev.skep.controllers");
  }

  @Test
  void admissionDependsOnlyOnApiAndSharedRules() {
    assertDependsOnlyOn(
        "dev.skep.admission",
        "dev.skep.api..",
        "dev.skep.controllers.disruption",
        "dev.skep.controllers.slots",
        "dev.skep.controllers.health");
  }

  @Test
  void admissionAndControllersUseNoThreadsClocksOrRandomness() {
    noClasses()
        .that()
        .resideInAnyPackage("dev.skep.admission..", "dev.skep.controllers..")
        .should()
        .dependOnClassesThat(
            DescribedPredicate.describe(
                "threads, files, clocks and random numbers",
                type ->
                    type.isAssignableTo(Thread.class)
                        || type.isAssignableTo(AtomicFile.class)
                        || type.isAssignableTo(CoalescingTask.class)
                        || type.isAssignableTo(TokenBucket.class)
                        || type.isAssignableTo(java.util.concurrent.Executor.class)
                        || type.isAssignableTo(java.time.Clock.class)
                        || type.isAssignableTo(Random.class)
                        || type.isAssignableTo(ThreadLocalRandom.class)))
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(java.time.Instant.class, "now")
        .check(skep);
  }

  @Test
  void storeDependsOnlyOnApiAtomixAndNetty() {
    assertDependsOnlyOn(
        "dev.skep.store", "dev.skep.api..", "io.atomix..", "io.netty..", "org.slf4j..");
  }

  @Test
  void netDependsOnlyOnApiAndNetty() {
    assertDependsOnlyOn(
        "dev.skep.net", "dev.skep.api..", "io.netty..", "org.slf4j..", "javax.crypto..");
  }

  @Test
  void agentDependsOnlyOnApiNetAndDockerClient() {
    assertDependsOnlyOn(
        "dev.skep.agent",
        "dev.skep.api..",
        "dev.skep.net..",
        "com.github.dockerjava..",
        "org.apache.commons.compress.archivers.tar",
        "com.fasterxml.jackson..",
        "org.slf4j..");
  }

  @Test
  void cliDependsOnlyOnApiAndManifests() {
    assertDependsOnlyOn(
        "dev.skep.cli",
        "dev.skep.api..",
        "dev.skep.manifests..",
        "picocli..",
        "com.exceptionfactory.jagged..",
        "com.google.re2j..",
        "org.jline.terminal..",
        "org.apache.commons.compress..",
        "io.vertx.core..",
        "io.netty..",
        "jdk.net..",
        "javax.security.auth.x500..");
  }

  /** A command that waits for the cluster must use {@code Waiter}, and not poll on its own. */
  @Test
  void onlyWaiterSleepsInCliCommands() {
    // These classes pace a stream, a screen or a connection, and wait for no operation.
    String exempt =
        "Reconnector|ClientCommand|TopSession|WindowsConsole|ExecCommand|ProcessStreams|OneOffSession|PortForwardCommand|SignInClient";
    noClasses()
        .that()
        .resideInAnyPackage("dev.skep.cli.command..", "dev.skep.cli.progress..")
        .and()
        .haveNameNotMatching(".*\\.(Waiter|" + exempt + ")")
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "sleeps", access -> access.getName().matches("sleep|park(Nanos|Until)?")))
        .check(skep);
  }

  @Test
  void onlyArchiveReadersUseApacheCommonsInCli() {
    noClasses()
        .that()
        .resideInAPackage("dev.skep.cli..")
        .and()
        .haveNameNotMatching(".*\\.(PortableTar|SavedArchive)")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.commons..")
        .because("on Linux, these JARs are on the classpath only for commands that export images")
        .check(skep);
  }

  @Test
  void onlyDashboardCommandUsesVertxAndNetty() {
    noClasses()
        .that()
        .resideInAPackage("dev.skep.cli..")
        .and()
        .resideOutsideOfPackage("dev.skep.cli.command.dashboard")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.vertx..", "io.netty..")
        .check(skep);
  }

  @Test
  void testBedHasNoDependencies() {
    assertDependsOnlyOn("dev.skep.testbed");
  }

  @Test
  void serverMayUseAllModulesAndNoModuleDependsOnIt() {
    assertDependsOnlyOn(
        "dev.skep.server",
        "dev.skep..",
        "com.github.dockerjava.api..",
        "io.vertx..",
        "io.netty..",
        "org.apache.commons.compress.archivers.tar",
        "org.bouncycastle..",
        "com.exceptionfactory.jagged..",
        "com.google.re2j..",
        "org.eclipse.jgit..",
        "org.shredzone.acme4j..",
        "org.jose4j..",
        "org.apache.sshd..",
        "org.slf4j..",
        "ch.qos.logback..",
        "com.networknt..",
        "io.prometheus..",
        "org.snakeyaml..",
        "javax.crypto..",
        "javax.security..",
        "jdk.net..");
    noClasses()
        .that()
        .resideOutsideOfPackage("dev.skep.server..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.skep.server..")
        .check(skep);
  }

  /**
   * Code outside the byte-level proxy reaches an engine only through {@code DockerEngine}. The
   * exempt classes connect to other daemons, external services, or container ports.
   */
  @Test
  void daemonHasOneEngineClient() {
    noClasses()
        .that()
        .resideInAnyPackage("dev.skep.server..", "dev.skep.agent..")
        .and()
        .resideOutsideOfPackages("dev.skep.server.engineproxy", "dev.skep.server.cluster..")
        .and()
        .haveNameNotMatching(
            ".*\\.(NodeApiClient|WebhookClient|AcmeTransport|RegistrySession|ProviderConnection|HostSelfCheck.Probe|HostTunnelTarget|UnixListener|MasterSocket|TransferLink)")
        .should()
        .callCodeUnitWhere(
            DescribedPredicate.describe(
                "creates an HTTP or socket client",
                call -> CLIENT_FACTORY.matcher(call.getTarget().getFullName()).find()))
        .check(skep);
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.DockerEngine")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("com.github.dockerjava.zerodep..")
        .check(skep);
  }

  @Test
  void onlyTheVolumeModelReadsTheStoredStateOfAVolume() {
    List<String> stored =
        List.of("move", "hold", "failover", "provisional", "missing", "stamped", "newer");
    noClasses()
        .that()
        .haveNameNotMatching(
            "dev\\.skep\\.api\\.\\w+\\.Volume(Builder|Rules|Operation|Binding)?(\\$.*)?")
        .should()
        .accessTargetWhere(
            describe(
                "the target is the stored state of a volume",
                access ->
                    access.getTargetOwner().isEquivalentTo(Volume.class)
                        && stored.contains(access.getName())))
        .because("VolumeOperation, VolumeBinding and the questions of Volume interpret it")
        .check(skep);
  }

  @Test
  void packagesHaveNoDependencyCycles() {
    slices().assignedFrom(new Packages()).should().beFreeOfCycles().check(skep);
  }

  @Test
  void topLevelPackagesOfModulesHaveNoDependencyCycles() {
    slices().assignedFrom(new Subsystems()).should().beFreeOfCycles().check(skep);
  }

  /** Assigns each class to its package. ArchUnit's patterns are compiled again for every class. */
  private static final class Packages implements SliceAssignment {
    @Override
    public SliceIdentifier getIdentifierOf(JavaClass type) {
      return type.getPackageName().startsWith("dev.skep.")
          ? SliceIdentifier.of(type.getPackageName())
          : SliceIdentifier.ignore();
    }

    @Override
    public String getDescription() {
      return "packages";
    }
  }

  /**
   * Assigns each class to a top-level package of its module. Packages that only group other
   * packages, such as {@code api.wire}, do not count as a level.
   */
  private static final class Subsystems implements SliceAssignment {
    private static final Pattern SUBSYSTEM =
        Pattern.compile("dev\\.skep\\.\\w+\\.(?:(?:wire|cluster|leader|ops)\\.)?\\w+");

    @Override
    public SliceIdentifier getIdentifierOf(JavaClass type) {
      Matcher subsystem = SUBSYSTEM.matcher(type.getPackageName());
      return subsystem.lookingAt()
          ? SliceIdentifier.of(subsystem.group())
          : SliceIdentifier.ignore();
    }

    @Override
    public String getDescription() {
      return "subsystems";
    }
  }

  /**
   * Type names must be unique, ignoring case, so that readers can identify a type without checking
   * the imports.
   */
  @Test
  void topLevelTypeNamesAreUnique() {
    Map<String, List<String>> typesByName =
        skep.stream()
            .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
            // Generated builders are excluded because the code refers to them only through their
            // records.
            .filter(type ->
                !type.isAnnotatedWith("io.soabase.recordbuilder.core.RecordBuilderGenerated"))
            .collect(
                Collectors.groupingBy(
                    type -> type.getSimpleName().toLowerCase(Locale.ROOT),
                    TreeMap::new,
                    Collectors.mapping(JavaClass::getName, Collectors.toList())));
    typesByName.values().removeIf(types -> types.size() == 1);
    assertThat(typesByName).isEmpty();
  }

  /** Enforces the layers of the daemon, as described in the {@code dev.skep.server} package. */
  @Nested
  class ServerLayers {
    private final JavaClasses server = skep.that(resideInAPackage("dev.skep.server.."));

    private static final List<String> ADAPTERS =
        List.of("rest", "dockerapi", "dashboard", "prometheus");
    private static final List<List<String>> LAYERS =
        List.of(
            List.of("daemon"),
            List.of("gateway"),
            ADAPTERS,
            List.of("http"),
            List.of("ops"),
            List.of("engineproxy"),
            List.of("leader"),
            List.of("cluster"),
            List.of("metrics", "httpclient", "audit"));

    private static String[] packages(List<String> names) {
      return names.stream().map(name -> "dev.skep.server." + name + "..").toArray(String[]::new);
    }

    @Test
    void everyPackageBelongsToALayer() {
      noClasses()
          .that()
          .doNotHaveSimpleName("package-info")
          .should()
          .resideOutsideOfPackages(packages(LAYERS.stream().flatMap(List::stream).toList()))
          .check(server);
    }

    @Test
    void layersDependOnlyOnLowerLayers() {
      for (int layer = 1; layer < LAYERS.size(); layer++) {
        List<String> higher = LAYERS.subList(0, layer).stream().flatMap(List::stream).toList();
        noClasses()
            .that()
            .resideInAnyPackage(packages(LAYERS.get(layer)))
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(packages(higher))
            .check(server);
      }
    }

    @Test
    void noAdapterDependsOnAnother() {
      for (String adapter : ADAPTERS) {
        List<String> others = ADAPTERS.stream().filter(name -> !name.equals(adapter)).toList();
        noClasses()
            .that()
            .resideInAnyPackage(packages(List.of(adapter)))
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(packages(others))
            .check(server);
      }
    }

    @Test
    void adaptersReachTheClusterOnlyThroughOperations() {
      var parametersAndResults =
          belongToAnyOf(
              InitRequest.class,
              JoinRequest.class,
              RestoreRequest.class,
              NodeInfo.class,
              PendingTunnel.class);
      noClasses()
          .that()
          .resideInAnyPackage(packages(ADAPTERS))
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("dev.skep.server.cluster..")
                  .and(not(parametersAndResults))
                  .or(belongToAnyOf(Store.class, AtomixStore.class))
                  .or(simpleNameEndingWith("Admission")))
          .check(server);
    }

    @Test
    void everyUseCaseRequiresAnAuthorizer() {
      for (var group : Operations.class.getRecordComponents()) {
        assertThat(group.getType().getDeclaredConstructors())
            .allSatisfy(constructor ->
                assertThat(constructor.getParameterTypes())
                    .as("%s", constructor)
                    .startsWith(Authorizer.class));
      }
    }

    @Test
    void onlyUseCasesUseTheAuthorizerToReachTheCluster() {
      noClasses()
          .that()
          .resideOutsideOfPackage("dev.skep.server.ops..")
          .should()
          .accessTargetWhere(
              describe(
                  "is a member of Authorizer other than require",
                  access ->
                      access.getTargetOwner().isEquivalentTo(Authorizer.class)
                          && !access.getName().equals("require")))
          .orShould()
          .dependOnClassesThat(belongToAnyOf(ChangeRequest.class, AuditNotes.class))
          .check(server);
    }

    @Test
    void useCasesCannotBypassTheAuthorizer() {
      noFields()
          .that()
          .areDeclaredInClassesThat()
          .haveSimpleNameEndingWith("Operations")
          .should()
          .haveRawType(belongToAnyOf(NodeLifecycle.class, ClusterAccess.class, Store.class))
          .check(server);
    }

    @Test
    void operationsDoNotServeHttp() {
      noClasses()
          .that()
          .resideInAPackage("dev.skep.server.ops..")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("io.vertx.ext.web..")
                  .or(
                      describe(
                          "HTTP server types",
                          type -> type.getSimpleName().matches("HttpServer.*|ServerWebSocket"))))
          .check(server);
    }
  }

  @Nested
  class AgentLayers {
    private final JavaClasses agent = skep.that(resideInAPackage("dev.skep.agent.."));

    /** The agent and the components that it drives. */
    private static final String[] CORE = {
      "dev.skep.agent",
      "dev.skep.agent.disk",
      "dev.skep.agent.floating",
      "dev.skep.agent.images",
      "dev.skep.agent.lifecycle",
      "dev.skep.agent.timing"
    };

    @Test
    void onlyDockerPackageDependsOnDockerJava() {
      noClasses()
          .that()
          .resideOutsideOfPackage("dev.skep.agent.docker")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("com.github.dockerjava..")
          .check(agent);
    }

    @Test
    void taskPackageDoesNotDependOnRuntimeThreadsOrClock() {
      noClasses()
          .that()
          .resideInAPackage("dev.skep.agent.task")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(CORE)
          .orShould()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "dev.skep.agent.runtime",
              "dev.skep.agent.docker..",
              "dev.skep.agent.files",
              "java.util.concurrent..")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.time.InstantSource")
          .check(agent);
    }

    @Test
    void runtimesDoNotDependOnAgent() {
      noClasses()
          .that()
          .resideInAnyPackage(
              "dev.skep.agent.runtime", "dev.skep.agent.docker..", "dev.skep.agent.files")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(CORE)
          .check(agent);
    }
  }
}
