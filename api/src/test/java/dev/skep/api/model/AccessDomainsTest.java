package dev.skep.api.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AccessDomainsTest {
  private static Access deployer(List<String> domains) {
    return new Access(Access.Role.DEPLOYER, List.of("shop"), Set.of(), domains);
  }

  @ParameterizedTest
  @CsvSource({
    "shop.test, true",
    "a.example.com, true",
    "a.b.example.com, true",
    "*.example.com, true",
    "*.a.example.com, true",
    "*.shop.test, false",
    "example.com, false",
    "badexample.com, false",
    "a.shop.test, false",
    "a.example.com.au, false"
  })
  void limitsRoutesToMatchingHosts(String host, boolean permitted) {
    Access access = deployer(List.of("shop.test", "*.example.com"));

    assertThat(access.findProblem()).isEmpty();
    assertThat(access.mayRoute(host)).isEqualTo(permitted);
    assertThat(deployer(List.of()).mayRoute(host)).isTrue();
    assertThat(Access.ADMIN.mayRoute(host)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "A.test", ".a.test", "a.test.", "https://a.test", "a.test\n", "a,b"})
  void rejectsInvalidPattern(String pattern) {
    assertThat(deployer(List.of(pattern)).findProblem().orElseThrow()).startsWith("invalid domain");
  }

  @Test
  void domainsAreBoundedAndApplyOnlyToDeployers() {
    assertThat(deployer(List.of("a.".repeat(9_999) + "a")).findProblem()).isPresent();
    assertThat(deployer(Collections.nCopies(Access.MAX_PATTERNS + 1, "a")).findProblem())
        .isPresent();
    assertThat(new Access(Access.Role.ADMIN, List.of(), Set.of(), List.of("a")).findProblem())
        .contains("domains apply only to the deployer role");
  }
}
