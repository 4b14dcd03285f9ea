package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.state.Revision;
import dev.skep.api.store.StoreException;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class ApiErrorsTest {
  static Stream<Arguments> errorMappings() {
    return Stream.of(
        row(new RejectedException(new Rejection.NotFound("m")), 404, ErrorResponse.NOT_FOUND),
        row(new RejectedException(new Rejection.Ambiguous("m", "")), 400, ErrorResponse.AMBIGUOUS),
        row(
            new RejectedException(new Rejection.AlreadyExists("m")),
            409,
            ErrorResponse.ALREADY_EXISTS),
        row(new RejectedException(new Rejection.Invalid("m")), 400, ErrorResponse.INVALID),
        row(
            new RejectedException(new Rejection.FailedPrecondition("m")),
            409,
            ErrorResponse.REJECTED),
        row(new RejectedException(new Rejection.Unsupported("m")), 501, ErrorResponse.UNSUPPORTED),
        row(new StoreException.Conflict("m"), 409, ErrorResponse.CONFLICT),
        row(new StoreException.Rejected("m"), 409, ErrorResponse.REJECTED),
        row(new StoreException.OutcomeUnknown("m"), 504, ErrorResponse.OUTCOME_UNKNOWN),
        row(ApiException.invalid("m"), 400, ErrorResponse.INVALID));
  }

  private static Arguments row(Throwable failure, int status, String code) {
    return Arguments.of(failure, status, code);
  }

  @ParameterizedTest
  @MethodSource("errorMappings")
  void mapsFailureToStatusAndCodeAndKeepsMessage(Throwable failure, int status, String code) {
    ApiException response = ApiErrors.of(new CompletionException(failure));
    assertThat(response.status()).isEqualTo(status);
    assertThat(response.body().code()).isEqualTo(code);
    assertThat(response.body().message()).startsWith("m");
  }

  @Test
  void usesSwarmMessageWhenThereIsNoLeader() {
    for (StoreException failure :
        new StoreException[] {
          new StoreException.NoQuorum(), new StoreException.NotLeader("term 3")
        }) {
      ApiException response = ApiErrors.of(failure);
      assertThat(response.status()).isEqualTo(503);
      assertThat(response.body())
          .isEqualTo(ErrorResponse.of(ErrorResponse.NO_QUORUM, StoreException.NoQuorum.MESSAGE));
    }
    assertThat(ApiErrors.of(new StoreException.Compacted(new Revision(3))).status()).isEqualTo(410);
  }

  @Test
  void usesDedicatedErrorCodeWhileManagerIsLoading() {
    ApiException response = ApiErrors.of(LifecycleException.loading());
    assertThat(response.status()).isEqualTo(503);
    assertThat(response.body().code()).isEqualTo(ErrorResponse.LOADING);
  }

  @ParameterizedTest
  @EnumSource(Reason.class)
  void lifecycleErrorsReferToSkepCommandsInsteadOfDocker(Reason reason) {
    ApiException response =
        ApiErrors.of(
            new LifecycleException(
                reason, "Use \"skep swarm leave\" first", "Use \"docker swarm leave\" first"));
    assertThat(response.status()).isBetween(400, 504);
    assertThat(response.body().message()).isEqualTo("Use \"skep swarm leave\" first");
  }

  @Test
  void internalErrorHidesExceptionDetails() {
    ApiException response = ApiErrors.of(new ArithmeticException("password=hunter2"));
    assertThat(response.status()).isEqualTo(500);
    assertThat(response.body())
        .isEqualTo(
            ErrorResponse.of(
                ErrorResponse.INTERNAL, "internal error; see the skepd log for details"));
  }

  @Test
  void managerWithStoppedStoreReportsCause() {
    ApiException response =
        ApiErrors.of(LifecycleException.managerNotOpen("manager stopped: no disk"));
    assertThat(response.status()).isEqualTo(503);
    assertThat(response.body().code()).isEqualTo(ErrorResponse.MANAGER_UNAVAILABLE);
    assertThat(response.body().message())
        .isEqualTo("This node cannot run as a manager: manager stopped: no disk");
  }
}
