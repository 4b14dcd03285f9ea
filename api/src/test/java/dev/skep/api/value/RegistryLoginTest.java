package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RegistryLoginTest {
  private static final RegistryLogin APP = login("reg:5000/team/app", 1);
  private static final RegistryLogin OTHER = login("reg:5000/team/other", 2);
  private static final RegistryLogin ALL = login("reg:5000", 3);

  private static RegistryLogin login(String scope, long at) {
    PayloadVersion credentials = new PayloadVersion(scope + at, new Id(0, at), 1);
    return new RegistryLogin(scope, credentials, Instant.ofEpochSecond(at));
  }

  @ParameterizedTest
  @CsvSource({
    "'', docker.io",
    "https://index.docker.io/v1/, docker.io",
    "reg:5000, reg:5000",
    "https://reg.example.com/v2/, reg.example.com"
  })
  void normalizesRegistryName(String input, String name) {
    assertThat(RegistryName.of(input)).hasToString(name);
  }

  @Test
  void selectsLoginForImageRepository() {
    assertThat(RegistryLogin.select("reg:5000/team/app:1", List.of(APP, OTHER), List.of()))
        .contains(APP);
    RegistryLogin newer = login("reg:5000/team/app", 4);
    assertThat(RegistryLogin.select("reg:5000/team/app:1", List.of(APP, OTHER, newer), List.of()))
        .as("the newest of several logins from different services")
        .contains(newer);
  }

  @Test
  void fallsBackToNewestLoginForSameRegistry() {
    assertThat(RegistryLogin.select("reg:5000/team/new:1", List.of(APP, OTHER), List.of()))
        .contains(OTHER);
    assertThat(RegistryLogin.select("elsewhere:5000/app", List.of(APP), List.of(ALL))).isEmpty();
    assertThat(RegistryLogin.select("app", List.of(APP), List.of(ALL))).isEmpty();
  }

  @Test
  void neverSelectsDockerHubLoginForRegistryWithUppercaseName() {
    List<RegistryLogin> hub = List.of(login("docker.io", 1));
    assertThat(RegistryLogin.select("myreg/app:1", List.of(), hub)).isPresent();
    assertThat(RegistryLogin.select("MyReg/app:1", List.of(), hub)).isEmpty();
    assertThat(RegistryLogin.select("MyReg/app:1", List.of(login("docker.io/app", 1)), List.of()))
        .isEmpty();
  }

  @Test
  void prefersNewerOfClusterAndServiceLogins() {
    String image = "reg:5000/team/app@sha256:1";
    assertThat(RegistryLogin.select(image, List.of(APP), List.of(ALL))).contains(ALL);
    RegistryLogin newer = login("reg:5000/team/app", 4);
    assertThat(RegistryLogin.select(image, List.of(newer), List.of(ALL))).contains(newer);
  }

  @Test
  void replacesLoginWithSameScopeAndEvictsOldest() {
    RegistryLogin newer = login("reg:5000/team/app", 4);
    assertThat(RegistryLogin.with(List.of(APP, OTHER), newer)).containsExactly(OTHER, newer);
    List<RegistryLogin> many = List.of(login("a/1", 1), login("a/2", 1), login("a/3", 1), OTHER);
    assertThat(RegistryLogin.with(many, newer)).hasSize(4).endsWith(OTHER, newer);
  }

  @Test
  void offersTheOtherLoginsAfterThePreferredOne() {
    RegistryLogin newer = login("reg:5000/team/app", 4);
    assertThat(RegistryLogin.candidates("reg:5000/team/app:1", List.of(OTHER, newer), List.of(ALL)))
        .containsExactly(newer, ALL, OTHER);
    assertThat(ALL.describe()).startsWith("the cluster-wide login for reg:5000, stored at 1970-");
  }
}
