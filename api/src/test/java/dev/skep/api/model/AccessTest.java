package dev.skep.api.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Access.Grant;
import dev.skep.api.model.Access.Role;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AccessTest {
  @Test
  void eachRoleCanBeAssigned() {
    Access deployer = Access.deployer(List.of("shop", "*-dev", "*"), Grant.values());

    assertThat(List.of(Access.VIEWER, deployer, Access.ADMIN))
        .allSatisfy(access -> assertThat(access.findProblem()).isEmpty());
    assertThat(Access.NONE.findProblem()).get().asString().contains("a role is required");
  }

  @Test
  void patternsAndGrantsAreRejectedForOtherRolesThanDeployer() {
    assertThat(
            List.of(
                new Access(Role.ADMIN, List.of("shop"), Set.of()),
                new Access(Role.VIEWER, List.of("shop"), Set.of()),
                new Access(Role.VIEWER, List.of(), Set.of(Grant.PRIVILEGED))))
        .allSatisfy(
            access -> assertThat(access.findProblem()).get().asString().contains("deployer role"));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, Access.MAX_PATTERNS + 1})
  void numberOfPatternsIsLimited(int count) {
    assertThat(Access.deployer(Collections.nCopies(count, "shop")).findProblem())
        .get()
        .asString()
        .contains("needs 1 to 64 stack patterns");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a,b", "a b", "shop?", "shop\n"})
  void invalidPatternIsRejected(String pattern) {
    assertThat(Access.deployer(List.of("shop", pattern)).findProblem())
        .get()
        .asString()
        .startsWith("invalid stack pattern '" + pattern + "'");
  }

  @ParameterizedTest
  @CsvSource({
    "shop, shop, true",
    "shop, shop_db, false",
    "shop, Shop, false",
    "sh.p, shop, false",
    "shop-*, shop-eu, true",
    "shop-*, my-shop-eu, false",
    "*, '', false"
  })
  void patternMatchesTheWholeNameOfAStack(String pattern, String stack, boolean expected) {
    assertThat(Access.deployer(List.of(pattern)).manages(stack)).isEqualTo(expected);
  }

  @Test
  void viewerGainsNothingFromPatternsOrGrants() {
    Access viewer = new Access(Role.VIEWER, List.of("*"), Set.of(Grant.PRIVILEGED));

    assertThat(viewer.manages("shop")).isFalse();
    assertThat(viewer.has(Grant.PRIVILEGED)).isFalse();
  }
}
