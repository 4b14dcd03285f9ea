package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContainerUserTest {
  @ParameterizedTest
  @CsvSource({"app,7,8", "7,7,8", "9,9,0", "app:staff,7,50", "9:3,9,3", "unknown,0,0", ":,0,0"})
  void resolvesNamesAndThePrimaryGroup(String user, int uid, int gid) {
    assertThat(ContainerUser.parse(user, "broken\napp:x:7:8::/:/bin/sh\n", "staff:x:50:\n"))
        .isEqualTo(new ContainerUser(uid, gid));
  }
}
