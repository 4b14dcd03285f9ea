package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.SpecModifier;
import dev.skep.controllers.slots.Probations;
import dev.skep.simulation.ScriptedSimulationTest.Script;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Deploys good releases of an application that crashes whenever its database is not running, and
 * breaks the database and the nodes during their probation. No release may be rolled back.
 */
class ProbationSimulationTest implements FeatureSimulation {
  private static final String WEB = "shop_web";
  private static final String DB = "shop_db";
  private static final String DB_IMAGE = "postgres:1";
  private static final int RELEASES = 5;

  @Test
  void goodReleasesSurviveOutages() {
    checkOutcomes("crashed on probation");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Script script = new ScriptedSimulationTest().start(world);
    SimRandom random = world.random();
    SpecModifier attached = SpecModifier.networks("shop_net");
    ServiceSpec db =
        Script.spec(DB, attached, SpecModifier.replicas(1), SpecModifier.image(DB_IMAGE));
    ServiceSpec web =
        Script.web(
            attached, SpecModifier.releaseDefaults(), SpecModifier.replicas(random.between(1, 2)));
    if (random.withProbability(0.5)) {
      db = SpecModifier.volume("data").apply(db);
    }
    if (random.withProbability(0.5)) {
      Dependency onDb = new Dependency(DB, Dependency.Condition.SERVICE_HEALTHY, true, false);
      web = web.withDependencies(List.of(onDb));
    }
    script.deploy(db, web);
    Set<String> observed = new TreeSet<>();
    for (int release = 1; release <= RELEASES; release++) {
      ServiceSpec next = SpecModifier.image("web:1." + release).apply(web);
      script.commit(script.apply(db, next));
      script.awaitUpdate(UpdateStatus.State.COMPLETED);
      assertThat(Probations.end(script.state(), script.service(), script.state().time()))
          .as("the probation of release " + release)
          .isPresent();
      world.runFor(random.between(0, 30_000));
      if (runOutage(script) > 1) {
        observed.add("crashed on probation");
      }
      // The next release gets a probation only if this one has been stable for as long.
      world.runFor(Probations.PERIOD.toMillis() + 30_000);
      assertThat(script.state().spec(script.service().id()).orElseThrow().image())
          .as("the image after an outage")
          .isEqualTo(next.image());
    }
    return observed;
  }

  /** Injects one fault, repairs it later, and returns how often the application has crashed. */
  private static int runOutage(Script script) {
    SimWorld world = script.world();
    Task database = script.running(DB).getFirst();
    SimHost host = script.hostOf(database);
    world.faultSettings().leaderDisturbedUntil = Long.MAX_VALUE;
    switch (world.random().below(4)) {
      case 0 -> host.crash(false);
      case 1 -> script.hostOf(script.running(WEB).getFirst()).crash(false);
      case 2 -> host.engine().beginOutage(false);
      default -> {
        world.faultSettings().brokenImage = DB_IMAGE;
        host.engine().kill(database.id());
      }
    }
    int crashes = crashWithoutDatabase(world, world.random().between(5, 120));
    world.stopFaults();
    return crashes + crashWithoutDatabase(world, 60);
  }

  private static int crashWithoutDatabase(SimWorld world, long seconds) {
    int crashes = 0;
    for (int second = 0; second < seconds; second++) {
      world.runFor(1_000);
      if (world.hosts().stream().allMatch(host -> running(host, DB).isEmpty())) {
        for (SimHost host : world.hosts()) {
          for (Id task : running(host, WEB)) {
            host.engine().kill(task);
            crashes++;
          }
        }
      }
    }
    return crashes;
  }

  private static List<Id> running(SimHost host, String service) {
    return host.engine().containers().stream()
        .filter(it -> it.phase() == SimEngine.Phase.RUNNING)
        .filter(it -> it.task().serviceName().equals(service))
        .map(it -> it.task().id())
        .toList();
  }
}
