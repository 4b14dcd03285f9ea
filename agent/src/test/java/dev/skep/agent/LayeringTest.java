package dev.skep.agent;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

class LayeringTest {
  private static final JavaClasses AGENT =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.skep.agent");

  @Test
  void onlyDockerPackageDependsOnDockerJava() {
    noClasses()
        .that()
        .resideOutsideOfPackage("dev.skep.agent.docker")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("com.github.dockerjava..")
        .check(AGENT);
  }

  @Test
  void taskPackageDoesNotDependOnRuntimeThreadsOrClock() {
    noClasses()
        .that()
        .resideInAPackage("dev.skep.agent.task")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.skep.agent",
            "dev.skep.agent.runtime",
            "dev.skep.agent.docker",
            "java.util.concurrent..")
        .orShould()
        .dependOnClassesThat()
        .haveFullyQualifiedName("java.time.InstantSource")
        .check(AGENT);
  }

  @Test
  void runtimesDoNotDependOnAgent() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "dev.skep.agent.runtime", "dev.skep.agent.docker", "dev.skep.agent.files")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.skep.agent")
        .check(AGENT);
  }
}
