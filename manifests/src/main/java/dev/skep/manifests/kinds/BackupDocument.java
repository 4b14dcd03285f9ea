package dev.skep.manifests.kinds;

import dev.skep.api.intent.DesiredBackup;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.value.CronSchedule;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.PushedImage;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.tree.Fields;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads Backup documents. A missing secret is reported later, as a condition of the backup. */
final class BackupDocument {
  private static final String HOST = "(\\w[\\w.-]*|\\[[0-9a-fA-F:]+])";
  private static final String USER = "\\w[\\w.+-]*@";
  private static final String PORT = "(:\\d{1,5})?";
  private static final String PATH = "/[^\\s\\p{Cntrl}?#]+";

  /** Matches a directory, an S3 location, and both of restic's forms of an SFTP location. */
  private static final Pattern URL =
      Pattern.compile(
          String.join(
              "|",
              "/[^\\p{Cntrl}:]*",
              "s3:(https?://|//)?" + HOST + PORT + PATH,
              "sftp:" + USER + HOST + ":" + PATH,
              "sftp://" + USER + HOST + PORT + "/" + PATH));

  private static final Pattern URL_WITH_CREDENTIALS =
      Pattern.compile("s3:.*@.*|sftp:[^@]*:[^@]*@.*");

  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration MAX_TIMEOUT = Duration.ofDays(7);

  private BackupDocument() {}

  static DesiredBackup read(Document document) {
    ObjectDocuments.checkName(document, NameRules.validateObjectName(document.name()));
    Fields fields = document.spec();
    BackupSpec defaults = BackupSpec.of(repository(fields.within("repository")));
    BackupSpec spec =
        new BackupSpec(
            fields.text("schedule").strip(),
            fields.text("timezone", defaults.timezone()),
            fields.isSet("suspend"),
            defaults.repository(),
            fields.texts("volumes"),
            fields.texts("exclude"),
            fields.within("cluster").texts("recipients"),
            retention(fields.within("retention")),
            fields.within("verify").text("schedule").strip(),
            fields.duration("timeout").orElse(defaults.timeout()),
            fields.text("image", defaults.image()));
    if (spec.volumes().isEmpty() && spec.recipients().isEmpty()) {
      fields.reject("volumes", "the backup saves nothing; set 'volumes', 'cluster' or both");
    }
    if (!spec.schedule().isEmpty()) {
      fields.check("schedule", () -> CronSchedule.parse(spec.schedule(), defaults.timezone()));
    }
    if (!spec.verifySchedule().isEmpty()) {
      fields
          .within("verify")
          .check("schedule", () -> CronSchedule.parse(spec.verifySchedule(), defaults.timezone()));
    }
    fields.check("timezone", () -> CronSchedule.zone(spec.timezone()));
    fields.check("image", () -> ImageName.parse(spec.image()));
    if (spec.image().startsWith(PushedImage.PREFIX)) {
      fields.reject("image", "a backup cannot use a pushed image; use an image from a registry");
    }
    if (spec.timeout().compareTo(MIN_TIMEOUT) < 0 || spec.timeout().compareTo(MAX_TIMEOUT) > 0) {
      fields.reject("timeout", "'timeout' must be between 10s and 168h");
    }
    return new DesiredBackup(document.name(), document.labels(), spec);
  }

  private static Map<String, Integer> retention(Fields fields) {
    return fields.mapping().entries().keySet().stream()
        .collect(
            Collectors.toMap(
                period -> period, period -> fields.count(period, Integer.MAX_VALUE, 1)));
  }

  /** The errors do not quote the URL, because it may contain a password. */
  private static BackupSpec.Repository repository(Fields fields) {
    String url = fields.text("url");
    if (URL_WITH_CREDENTIALS.matcher(url).matches()) {
      fields.reject("url", "'url' must not contain a password or key; use 'secrets' instead");
    } else if (!URL.matcher(url).matches()) {
      fields.reject(
          "url",
          "'url' must have the form /PATH, s3:HOST/BUCKET, s3:https://HOST:PORT/BUCKET,"
              + " sftp:USER@HOST:/PATH or sftp://USER@HOST:PORT//PATH");
    } else if (url.startsWith("/") && UnixPath.clean(url).equals("/")) {
      fields.reject("url", "'url' must not be the root directory; use a path such as /mnt/backups");
    } else {
      checkS3(fields, url);
      checkSftp(fields, url);
    }
    return new BackupSpec.Repository(
        url,
        fields.pairs("secrets"),
        fields.text("region"),
        fields.text("ca"),
        fields.text("knownHosts").strip());
  }

  private static void checkS3(Fields repository, String url) {
    Fields secrets = repository.within("secrets");
    if (!url.startsWith("s3:")) {
      rejectIfSet(repository, "S3", "region", "ca");
      rejectIfSet(secrets, "S3", "accessKeyId", "secretAccessKey");
      return;
    }
    if (secrets.text("accessKeyId").isEmpty() != secrets.text("secretAccessKey").isEmpty()) {
      repository.reject("secrets", "'accessKeyId' and 'secretAccessKey' must be set together");
    }
    NotificationDocument.checkCa(repository);
  }

  private static void checkSftp(Fields repository, String url) {
    Fields secrets = repository.within("secrets");
    if (!url.startsWith("sftp:")) {
      rejectIfSet(repository, "SFTP", "knownHosts");
      rejectIfSet(secrets, "SFTP", "sshKey");
    } else if (secrets.text("sshKey").isEmpty() || repository.text("knownHosts").isBlank()) {
      repository.reject(
          "url",
          "an SFTP repository requires 'secrets.sshKey' and 'knownHosts'; to list the host keys,"
              + " run 'ssh-keyscan HOST'");
    }
  }

  private static void rejectIfSet(Fields fields, String type, String... keys) {
    for (String key : keys) {
      if (!fields.text(key).isEmpty()) {
        fields.reject(
            key,
            "'%s' applies only to an %s repository; remove it or change 'url'"
                .formatted(key, type));
      }
    }
  }
}
