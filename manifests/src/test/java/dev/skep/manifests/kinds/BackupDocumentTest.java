package dev.skep.manifests.kinds;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.DesiredBackup;
import dev.skep.api.model.BackupSpec;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.support.FeatureCheck;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupDocumentTest {
  private static final String MANIFEST =
      """
      apiVersion: skep.dev/v1
      kind: Backup
      metadata: {name: nightly}
      spec:
        volumes: [data]
        repository: {url: /backups, secrets: {password: pw}}
      """;

  private static ReadResult read(String text) {
    Inputs inputs = Inputs.none();
    return ApplySetReader.read(
        List.of(new ManifestFile("a.yml", text, "/a.yml", false)),
        inputs,
        inputs,
        new ReadOptions("", "", FeatureCheck.SKIPPED));
  }

  private static String withRepository(String url, String secrets, String settings) {
    return MANIFEST
        .replace("/backups", "'" + url + "'")
        .replace("pw}", "pw, " + secrets + "}, " + settings);
  }

  private static void assertRejected(String text, int line, String message) {
    ReadResult result = read(text);
    assertThat(result).isInstanceOf(ReadResult.Rejected.class);
    assertThat(result.problems()).hasSize(1);
    assertThat(result.problems().getFirst().line()).isEqualTo(line);
    assertThat(result.problems().getFirst().message()).contains(message).doesNotContain("hunter2");
  }

  @Test
  void omittedFieldsHaveTheirDefaults() {
    assertThat(
            ((ReadResult.Accepted) read(MANIFEST))
                .state()
                .all(DesiredBackup.class)
                .getFirst()
                .spec())
        .isEqualTo(
            BackupSpec.of(BackupSpec.Repository.of("/backups", "pw")).withVolumes(List.of("data")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          s3:s3.example/bucket/a | '' | region: eu-1
          s3:http://127.0.0.1:9000/bucket | accessKeyId: a, secretAccessKey: b | ''
          sftp:u@nas:/srv/a | sshKey: k | knownHosts: nas
          sftp://u@[::1]:2222//srv/a | sshKey: k | knownHosts: nas
          """)
  void acceptsRemoteRepositories(String url, String secrets, String settings) {
    assertThat(read(withRepository(url, secrets, settings)).problems()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          backups | '' | '' | must have the form
          rest:https://u:hunter2@h/ | '' | '' | must have the form
          sftp:-oProxyCommand@h:/a | '' | '' | must have the form
          /a/.. | '' | '' | root directory
          s3:https://u:a/hunter2@h/b | '' | '' | must not contain a password
          sftp://u:hunter2@h:22//a | '' | '' | must not contain a password
          sftp:u@h:/a | sshKey: k | '' | ssh-keyscan
          sftp:u@h:/a | '' | knownHosts: h | sshKey
          sftp:u@h:/a | sshKey: hunter2 x | '' | name of a secret
          s3:h/b | accessKeyId: a | '' | set together
          s3:h/b | '' | ca: x | certificate
          s3:h/b | sshKey: k | '' | only to an SFTP
          /a | '' | region: eu | only to an S3
          """)
  void rejectsInvalidRepositories(String url, String secrets, String settings, String message) {
    assertRejected(withRepository(url, secrets, settings), 6, message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          schedule: daily | five numeric fields
          verify: {schedule: weekly} | five numeric fields
          schedule: 0 0 30 2 * | never fires
          timezone: Mars/Base | unknown time zone
          cluster: {recipients: [hunter2]} | age public key
          cluster: {recipients: hunter2} | recipients
          retention: {daily: 0} | daily
          timeout: 9s | between 10s and 168h
          timeout: 169h | between 10s and 168h
          image: A B | invalid image
          image: skep.invalid/restic:1 | cannot use a pushed image
          """)
  void rejectsInvalidSettings(String setting, String message) {
    assertRejected(MANIFEST + "  " + setting, 7, message);
  }

  @Test
  void rejectsABackupThatSavesNothing() {
    assertRejected(MANIFEST.replace("[data]", "[]"), 5, "saves nothing");
  }

  @Test
  void rejectsAnOversizeUrl() {
    assertRejected(withRepository("/hunter2".repeat(300), "", ""), 6, "2048");
  }
}
