package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;

class EncryptedFormatTest {
  private static final String VALUE = "ENC[AES256_GCM,data:YQ==,iv:YQ==,tag:YQ==,type:str]";

  @Test
  void detectsAgeFiles() {
    assertThat(EncryptedFormat.of(Bytes.utf8("age-encryption.org/v1\n-> X25519 é")))
        .contains(EncryptedFormat.AGE);
    assertThat(EncryptedFormat.of("\n-----BEGIN AGE ENCRYPTED FILE-----\n"))
        .contains(EncryptedFormat.ARMORED_AGE);
  }

  @Test
  void detectsSopsFormatsByTheirMac() {
    assertThat(EncryptedFormat.of("sops:\n    mac: " + VALUE)).contains(EncryptedFormat.SOPS_YAML);
    assertThat(EncryptedFormat.of("{\"sops\": {\"mac\": \"" + VALUE + "\"}}"))
        .contains(EncryptedFormat.SOPS_JSON);
    assertThat(EncryptedFormat.of("A=b\nsops_mac=" + VALUE)).contains(EncryptedFormat.SOPS_DOTENV);
    assertThat(EncryptedFormat.of("[sops]\nmac     = " + VALUE)).contains(EncryptedFormat.SOPS_INI);
  }

  @Test
  void valueWhoseKeyEndsInMacDoesNotDetermineFormat() {
    assertThat(EncryptedFormat.of("[app]\nsops_hmac = " + VALUE + "\n[sops]\nmac = " + VALUE))
        .contains(EncryptedFormat.SOPS_INI);
    assertThat(EncryptedFormat.of("hmac: " + VALUE + "\nsops:\n  mac: " + VALUE))
        .contains(EncryptedFormat.SOPS_YAML);
  }

  @Test
  void textThatOnlyMentionsEncryptionIsPlain() {
    assertThat(EncryptedFormat.of(Bytes.EMPTY)).isEmpty();
    assertThat(EncryptedFormat.of("see age-encryption.org/v1")).isEmpty();
    assertThat(EncryptedFormat.of("password: " + VALUE)).isEmpty();
    assertThat(EncryptedFormat.of("mac: 02:42:ac:11:00:02")).isEmpty();
  }

  @Test
  void armoredFileWithLeadingCommentOrByteOrderMarkIsNotPlainText() {
    for (String prefix : List.of("# database password\n\n", "\uFEFF")) {
      assertThat(EncryptedFormat.of(Bytes.utf8(prefix + "-----BEGIN AGE ENCRYPTED FILE-----\n")))
          .contains(EncryptedFormat.ARMORED_AGE);
    }
  }
}
