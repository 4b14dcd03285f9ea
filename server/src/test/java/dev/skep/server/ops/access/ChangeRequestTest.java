package dev.skep.server.ops.access;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.api.model.Access;
import dev.skep.api.model.Quota;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class ChangeRequestTest {
  private final SecureRandom random = new SecureRandom();
  private final ClusterAccess cluster =
      new ClusterAccess(
          new InMemoryStore(Samples.id("n"), InstantSource.system(), Runnable::run),
          new EnvelopeCipher(ClusterKey.generate(random), random),
          InstantSource.system(),
          random);

  @Test
  void dryRunWaitsOnlyForEarlierRequestsOfTheSameDeployer() {
    var second = new AtomicReference<CompletableFuture<ChangeReport>>();

    CompletableFuture<ChangeReport> first =
        dryRun(
            deployer("shop"),
            () -> {
              second.set(dryRun(deployer("shop"), () -> {}));
              assertThat(second.get()).isNotDone();
              assertThat(dryRun(deployer("blog"), () -> {})).isCompleted();
              assertThat(dryRun(Access.ADMIN, () -> {})).isCompleted();
            });

    assertThat(first).succeedsWithin(Duration.ofMinutes(1));
    assertThat(second.get()).succeedsWithin(Duration.ofMinutes(1));
  }

  @Test
  void dryRunsOfAdministratorsDoNotWaitForEachOther() {
    CompletableFuture<ChangeReport> first =
        dryRun(Access.ADMIN, () -> assertThat(dryRun(Access.ADMIN, () -> {})).isCompleted());

    assertThat(first).succeedsWithin(Duration.ofMinutes(1));
  }

  @Test
  void requestsWaitUntilTheAsynchronousPartOfAnEvaluationEnds() {
    ChangeRequest change = request(deployer("shop"));
    var prediction = new CompletableFuture<Void>();
    var first = change.evaluate(_ -> prediction).toCompletableFuture();

    var apply = dryRun(deployer("shop"), () -> {});
    var plan = change.evaluate(CompletableFuture::completedStage).toCompletableFuture();
    assertThat(List.of(first, apply, plan)).noneMatch(CompletableFuture::isDone);

    prediction.complete(null);
    assertThat(CompletableFuture.allOf(first, apply, plan)).succeedsWithin(Duration.ofMinutes(1));
  }

  private ChangeRequest request(Access access) {
    return ChangeRequest.of(cluster, new Principal("ci", access, ""), new AuditNotes());
  }

  private CompletableFuture<ChangeReport> dryRun(Access access, Runnable duringAdmission) {
    AdmissionFunction admission =
        (_, request) -> {
          duringAdmission.run();
          return new AdmittedRequest(Transaction.of(request.transaction(), List.of()), List.of());
        };
    return request(access).commitOrPreview(true, admission, List.of()).toCompletableFuture();
  }

  private static Access deployer(String stack) {
    return new Access(
        Access.Role.DEPLOYER, List.of(stack), Set.of(), List.of(), new Quota(10, 0, 0, 0));
  }
}
