package dev.skep.server.ops;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.Node;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.rest.InMemoryManager;
import io.vertx.core.Vertx;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AuthorizerTest {
  private final Vertx vertx = Vertx.vertx();
  private final InMemoryManager manager = new InMemoryManager();
  private final Operations ops = manager.operations(vertx);

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  private static void assertDenied(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            OperationException.class,
            failure -> assertThat(failure.reason()).isEqualTo(OperationException.Reason.DENIED));
  }

  @Test
  void anonymousClientHasNoPermission() {
    for (Permission permission : Permission.values()) {
      assertDenied(() -> Authorizer.require(Principal.ANONYMOUS, permission));
    }
    assertDenied(() -> ops.reads().open(Principal.ANONYMOUS));
  }

  @Test
  void monitorCanOnlyRead() {
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
    Principal monitor = Principal.METRICS;

    assertThat(ops.reads().open(monitor).state().nodes()).hasSize(2);
    assertDenied(() -> ops.services().remove(monitor, "web"));
    assertDenied(() -> ops.swarm().leave(monitor, true));
    assertDenied(() -> ops.swarm().joinToken(monitor, Node.Role.WORKER, false));
    assertDenied(() -> ops.containers().locate(monitor, "task"));
    assertDenied(() -> ops.containers().localEngine(monitor));
  }
}
