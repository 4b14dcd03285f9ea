package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.server.cluster.membership.LifecycleException;
import org.junit.jupiter.api.Test;

/** Checks that the type of an error, and never its message, determines the Docker API response. */
class DockerErrorsTest {
  @Test
  void duplicateNetworkIsReportedWithoutGrpcPrefix() {
    assertThat(response(new Rejection.NetworkExists("web")))
        .isEqualTo("409 network with name web already exists");
  }

  @Test
  void malformedConstraintIsReportedAsUnknownErrorLikeInSwarm() {
    assertThat(response(new Rejection.MalformedConstraint("any wording", "")))
        .isEqualTo("500 rpc error: code = Unknown desc = any wording");
  }

  @Test
  void messageTextDoesNotAffectTheResponseFormat() {
    assertThat(response(new Rejection.AlreadyExists("network with name web")))
        .isEqualTo("409 rpc error: code = AlreadyExists desc = network with name web");
    assertThat(response(new Rejection.Invalid("constraint expected x")))
        .isEqualTo("400 rpc error: code = InvalidArgument desc = constraint expected x");
  }

  @Test
  void lifecycleErrorSuggestsTheCliThatMatchesTheApi() {
    LifecycleException error = LifecycleException.alreadyMember();

    assertThat(error).hasMessageContaining("Use \"skep swarm leave\"");
    assertThat(DockerErrors.of(error)).hasMessageContaining("Use \"docker swarm leave\"");
  }

  private static String response(Rejection rejection) {
    DockerException error = DockerErrors.of(new RejectedException(rejection));
    return error.status() + " " + error.getMessage();
  }
}
