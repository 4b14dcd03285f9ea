package dev.skep.server;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleNameEndingWith;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.skep.api.store.Store;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.tunnel.PendingTunnel;
import dev.skep.server.ops.Authorizer;
import dev.skep.server.ops.Operations;
import dev.skep.store.atomix.AtomixStore;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Enforces the layers of the daemon, as described in the {@code dev.skep.server} package. */
class ServerLayersTest {
  private static final JavaClasses SERVER =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("dev.skep.server");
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
        .check(SERVER);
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
          .check(SERVER);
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
          .check(SERVER);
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
        .check(SERVER);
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
  void useCasesCannotBypassTheAuthorizer() {
    noFields()
        .that()
        .areDeclaredInClassesThat()
        .haveSimpleNameEndingWith("Operations")
        .should()
        .haveRawType(belongToAnyOf(NodeLifecycle.class, ClusterAccess.class, Store.class))
        .check(SERVER);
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
        .check(SERVER);
  }
}
