package dev.skep.server.cluster.membership.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class ReadinessTest {
  @Test
  void emptyStateIsReportedAsLoading() {
    assertThat(Readiness.of(ClusterState.EMPTY)).isEqualTo(Readiness.LOADING);
  }

  @Test
  void distinguishesLostQuorumFromLoading() {
    assertThat(Readiness.fromFailure(new CompletionException(new StoreException.NoQuorum())))
        .isEqualTo(Readiness.NO_QUORUM);
    assertThat(Readiness.fromFailure(new StoreException.NotLeader("an election")))
        .isEqualTo(Readiness.LOADING);
  }

  @Test
  void checkPassesOnlyWhenReady() {
    assertThatThrownBy(() -> Readiness.LOADING.check(StoreException.NoQuorum::new))
        .isInstanceOfSatisfying(
            LifecycleException.class,
            rejection -> assertThat(rejection.reason()).isEqualTo(Reason.LOADING));
    assertThatThrownBy(() -> Readiness.NO_QUORUM.check(() -> new StoreException.NoQuorum("full")))
        .isInstanceOf(StoreException.NoQuorum.class)
        .hasMessage("full");
    assertThatCode(() -> Readiness.READY.check(StoreException.NoQuorum::new))
        .doesNotThrowAnyException();
  }
}
