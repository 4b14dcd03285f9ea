package dev.skep.agent.floating;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.floating.CheckState.Result;
import dev.skep.agent.floating.ReadinessRules.AddressState;
import dev.skep.agent.floating.ReadinessRules.Decision;
import dev.skep.agent.floating.ReadinessRules.NodeState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadinessRulesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          healthy                             | READY    | READY    |
          holding noLeader                    | READY    | READY    |
          holding engineFailed                | DEGRADED | DEGRADED | ADDRESS_ENGINE_UNAVAILABLE
          holding networkFailed               | DEGRADED | DEGRADED | ADDRESS_NETWORK_FAILED
          holding proxyFailed                 | DEGRADED | DEGRADED | ADDRESS_PROXY_UNAVAILABLE
          holding proxyFailed networkPending  | DEGRADED | DEGRADED | ADDRESS_PROXY_UNAVAILABLE
          holding proxyPending                | READY    | DEGRADED | ADDRESS_PROXY_UNAVAILABLE
          holding enginePending               | READY    | DEGRADED | ADDRESS_ENGINE_UNAVAILABLE
          proxyPending                        | DEGRADED | DEGRADED | ADDRESS_PROXY_UNAVAILABLE
          networkPending                      | DEGRADED | DEGRADED | ADDRESS_NETWORK_FAILED
          noRoutes proxyFailed proxyStopping  | READY    | READY    |
          holding proxyStopping               | LEAVING  | LEAVING  |
          holding stopping                    | LEAVING  | LEAVING  |
          holding drained                     | LEAVING  | LEAVING  |
          drained proxyFailed                 | DEGRADED | DEGRADED | ADDRESS_PROXY_UNAVAILABLE
          joining                             | UNABLE   | UNABLE   | ADDRESS_PROBING
          holding joining                     | READY    | READY    |
          conflict                            | UNABLE   | UNABLE   | ADDRESS_IN_USE
          holding conflict                    | READY    | READY    | ADDRESS_IN_USE
          holding isolated                    | READY    | READY    |
          holding isolated noLeader           | DEGRADED | DEGRADED | ADDRESS_NETWORK_FAILED
          holding yielding                    | UNABLE   | UNABLE   | ADDRESS_NETWORK_FAILED
          noHook                              | DEGRADED | DEGRADED | MOVE_HOOK_UNAVAILABLE
          """)
  void readinessFollowsTheObservations(
      String observations, Readiness elected, Readiness reported, @Nullable ReasonCode problem) {
    Predicate<String> is = Set.of(observations.split(" "))::contains;
    Function<String, Result> check =
        name ->
            is.test(name + "Failed")
                ? Result.FAILED
                : is.test(name + "Pending") ? Result.PENDING : Result.PASSED;

    Decision decision =
        ReadinessRules.decide(
            FakeAddressNode.ADDRESS
                .withNeedsProxy(!is.test("noRoutes"))
                .withLeaving(is.test("drained")),
            new NodeState(
                check.apply("engine"),
                check.apply("network"),
                check.apply("proxy"),
                is.test("proxyStopping"),
                is.test("stopping"),
                !is.test("noLeader")),
            new AddressState(
                is.test("holding"),
                is.test("joining"),
                is.test("conflict") ? ReasonCode.ADDRESS_IN_USE.of("10.0.0.9", "") : null,
                is.test("yielding"),
                is.test("isolated"),
                is.test("noHook") ? ReasonCode.MOVE_HOOK_UNAVAILABLE.of("") : null));

    assertThat(decision.readiness()).isEqualTo(elected);
    assertThat(decision.reported()).isEqualTo(reported);
    assertThat(Optional.ofNullable(decision.problem()).map(Reason::code))
        .isEqualTo(Optional.ofNullable(problem).map(ReasonCode::wireName));
  }

  @ParameterizedTest
  @CsvSource({
    "----, PENDING",
    "-----, FAILED",
    "+----+----, PASSED",
    "+------, FAILED",
    "-----+, PASSED"
  })
  void onlyConsecutiveFailuresFailACheck(String checks, Result expected) {
    CheckState state = CheckState.INITIAL;
    for (int i = 0; i < checks.length(); i++) {
      state = state.next(checks.charAt(i) == '+');
    }
    assertThat(state.result()).isEqualTo(expected);
  }
}
