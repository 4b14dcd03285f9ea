package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings of a {@code Backup} manifest.
 *
 * @param schedule the cron expression, or empty if the backup runs only on request
 * @param timezone the time zone of the expression
 * @param suspend whether due times are ignored
 * @param repository the restic repository
 * @param volumes the names of the volumes to save, in which {@code *} matches any characters
 * @param exclude the restic patterns of the files to omit from the volumes
 * @param recipients the age public keys to which the cluster state is encrypted; empty if the
 *     cluster state is not saved
 * @param retention the number of snapshots to keep for each of the {@link #RETENTION_PERIODS};
 *     empty to keep all snapshots
 * @param verifySchedule the cron expression of the verifications, or empty for none
 * @param timeout the time limit of a run, a verification or a restore
 * @param image an image that contains restic and a POSIX shell
 */
@Withers
public record BackupSpec(
    String schedule,
    String timezone,
    boolean suspend,
    Repository repository,
    List<String> volumes,
    List<String> exclude,
    List<String> recipients,
    Map<String, Integer> retention,
    String verifySchedule,
    Duration timeout,
    String image)
    implements BackupSpecBuilder.With {
  /** The official restic image. */
  public static final String DEFAULT_IMAGE = "restic/restic:0.18.1";

  /** The keys of {@code retention}, which match the {@code --keep-} options of restic. */
  public static final List<String> RETENTION_PERIODS =
      List.of("last", "hourly", "daily", "weekly", "monthly", "yearly");

  /** Maximum number of volumes in one run. Each step stores the results of all of them again. */
  public static final int MAX_VOLUMES = 200;

  public BackupSpec {
    schedule = Immutable.string(schedule);
    volumes = Immutable.list(volumes);
    exclude = Immutable.list(exclude);
    recipients = Immutable.list(recipients);
    retention = Immutable.map(retention);
    verifySchedule = Immutable.string(verifySchedule);
  }

  /** Returns the default settings, which save nothing. */
  public static BackupSpec of(Repository repository) {
    return new BackupSpec(
        "",
        "UTC",
        false,
        repository,
        List.of(),
        List.of(),
        List.of(),
        Map.of(),
        "",
        Duration.ofHours(6),
        DEFAULT_IMAGE);
  }

  /** Returns the scheduling rules: runs never overlap, and one run makes up for an outage. */
  public JobSpec job() {
    return JobSpec.DEFAULTS.withCron(suspend ? "" : schedule).withTimezone(timezone);
  }

  /** Returns the scheduling rules of the verifications, which are those of the runs. */
  public JobSpec verifyJob() {
    return job().withCron(suspend ? "" : verifySchedule);
  }

  /** Returns whether one of the names and patterns matches a volume. */
  public boolean covers(String volume) {
    return volumes.stream().anyMatch(pattern -> Strings.matchesWildcard(pattern, volume));
  }

  /**
   * A restic repository. Unused settings are empty.
   *
   * @param url an absolute path, or a location that starts with {@code s3:} or {@code sftp:}
   * @param secrets the names of the cluster secrets that hold the credentials, with the keys {@code
   *     password}, {@code accessKeyId}, {@code secretAccessKey} and {@code sshKey}
   * @param region the S3 region
   * @param ca the PEM certificates that verify the S3 server
   * @param knownHosts the host keys of the SFTP server, in OpenSSH's format
   */
  @Withers
  public record Repository(
      String url, Map<String, String> secrets, String region, String ca, String knownHosts)
      implements BackupSpecRepositoryBuilder.With {
    public Repository {
      secrets = Immutable.map(secrets);
      region = Immutable.string(region);
      ca = Immutable.string(ca);
      knownHosts = Immutable.string(knownHosts);
    }

    /** Returns a repository that needs only the password in the given secret. */
    public static Repository of(String url, String passwordSecret) {
      return new Repository(url, Map.of("password", passwordSecret), "", "", "");
    }

    /** Returns whether the repository is a directory on the nodes. */
    public boolean isDirectory() {
      return url.startsWith("/");
    }
  }
}
