package dev.skep.server.ops.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.Node;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.ops.Operations;
import dev.skep.server.rest.InMemoryManager;
import io.vertx.core.Vertx;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AuthorizerTest {
  private final Vertx vertx = Vertx.vertx();
  private final InMemoryManager manager = new InMemoryManager();
  private final Operations.Factory ops = manager.operations(vertx);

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
      assertDenied(() -> Authorizer.require(Principal.anonymous("192.0.2.1"), permission));
    }
    assertDenied(() -> ops.forPrincipal(Principal.anonymous("192.0.2.1")).reads().open());
  }

  @Test
  void monitorCanOnlyRead() {
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
    Operations monitor = ops.forPrincipal(Principal.METRICS);

    assertThat(monitor.reads().open().state().nodes()).hasSize(2);
    assertDenied(() -> monitor.services().remove("web"));
    assertDenied(() -> monitor.swarm().leave(true));
    assertDenied(() -> monitor.swarm().joinToken(Node.Role.WORKER, false));
    assertDenied(() -> monitor.containers().locate("task"));
    assertDenied(() -> monitor.containers().localEngine());
  }
}
