package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MountCredentialsTest {
  @Test
  void redactsCredentialsAndKeepsOtherMountOptions() {
    assertThat(MountCredentials.redact("data: username=ann,password=a=b;c,vers=3.0: refused"))
        .isEqualTo("data: username=ann,password=***,vers=3.0: refused");
    assertThat(MountCredentials.redact("name=ann,secret=x PASS=y,nopass=1"))
        .isEqualTo("name=ann,secret=*** PASS=***,nopass=1");
  }

  @Test
  void recognizesCredentialOptionNames() {
    assertThat(MountCredentials.isCredentialName("password")).isTrue();
    assertThat(MountCredentials.isCredentialName("password2")).isTrue();
    assertThat(MountCredentials.isCredentialName("o")).isFalse();
  }
}
