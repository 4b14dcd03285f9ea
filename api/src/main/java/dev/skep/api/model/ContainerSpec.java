package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The specification of a task's container. An empty or null component means that the image's value
 * or the engine's default is used.
 *
 * @param image the image reference, as the user specified it
 * @param localBuild the locally built image that the reference identifies, or null if there is
 *     none; it is discarded when the reference changes
 * @param command the command that overrides the image's entrypoint
 * @param args the arguments that override the image's command
 * @param env the environment variables, as {@code NAME=value}
 * @param workingDir the working directory inside the container
 * @param user the user name or ID, optionally with a group
 * @param groups the supplementary groups
 * @param hostname the container's hostname
 * @param labels the container's labels
 * @param stopSignal the signal that stops the container, for example {@code SIGINT}
 * @param stopGracePeriod the time between the stop signal and SIGKILL; null means Swarm's default
 *     of 10 seconds
 * @param init whether the engine runs an init process in the container; null means the engine's
 *     default
 * @param readOnly whether the root file system is read-only
 * @param tty whether to allocate a pseudo-terminal
 * @param openStdin whether to keep standard input open
 * @param mounts the file system mounts
 * @param healthCheck the health check that overrides the image's health check
 * @param capabilitiesAdd the Linux capabilities to add to the default set
 * @param capabilitiesDrop the Linux capabilities to drop from the default set
 * @param sysctls the namespaced kernel parameters
 * @param ulimits the process resource limits
 * @param extraHosts additional hosts file entries, as {@code address name}
 * @param dns the DNS resolver settings
 * @param log the log driver and its options
 * @param secrets the secrets to mount as files in {@code /run/secrets}
 * @param configs the configs to mount as files at arbitrary paths
 * @param engine additional engine options that Swarm services do not support
 * @param readiness the readiness check, or null if the task serves as soon as it is healthy
 * @param postStart the hooks that must succeed, in order, before the task serves
 * @param preStop the hooks that run, in order, before the stop signal of a planned stop
 * @param data the declared durability of mounts and of the image's volumes, by their normalized
 *     path in the container
 */
@Withers
public record ContainerSpec(
    String image,
    @Nullable LocalBuild localBuild,
    List<String> command,
    List<String> args,
    List<String> env,
    String workingDir,
    String user,
    List<String> groups,
    String hostname,
    Map<String, String> labels,
    String stopSignal,
    @Nullable Duration stopGracePeriod,
    @Nullable Boolean init,
    boolean readOnly,
    boolean tty,
    boolean openStdin,
    List<Mount> mounts,
    @Nullable HealthCheck healthCheck,
    List<String> capabilitiesAdd,
    List<String> capabilitiesDrop,
    Map<String, String> sysctls,
    List<Ulimit> ulimits,
    List<String> extraHosts,
    Dns dns,
    @Nullable LogDriver log,
    List<FileReference> secrets,
    List<FileReference> configs,
    EngineOptions engine,
    @SinceLevel(2) @Nullable ReadinessCheck readiness,
    @SinceLevel(2) List<LifecycleHook> postStart,
    @SinceLevel(2) List<LifecycleHook> preStop,
    @SinceLevel(3) Map<String, Durability> data)
    implements ContainerSpecBuilder.With {

  /** Default time between the stop signal and SIGKILL, as in Swarm. */
  public static final Duration DEFAULT_STOP_GRACE_PERIOD = Duration.ofSeconds(10);

  public ContainerSpec {
    localBuild = localBuild != null && localBuild.image().equals(image) ? localBuild : null;
    command = Immutable.list(command);
    args = Immutable.list(args);
    env = Immutable.list(env);
    workingDir = Immutable.string(workingDir);
    user = Immutable.string(user);
    groups = Immutable.list(groups);
    hostname = Immutable.string(hostname);
    labels = Immutable.map(labels);
    stopSignal = Immutable.string(stopSignal);
    mounts = Immutable.list(mounts);
    capabilitiesAdd = Immutable.list(capabilitiesAdd);
    capabilitiesDrop = Immutable.list(capabilitiesDrop);
    sysctls = Immutable.map(sysctls);
    ulimits = Immutable.list(ulimits);
    extraHosts = Immutable.list(extraHosts);
    dns = Objects.requireNonNullElse(dns, Dns.NONE);
    secrets = Immutable.list(secrets);
    configs = Immutable.list(configs);
    // Specs that were serialized before engine options were introduced do not have this field.
    engine = Objects.requireNonNullElse(engine, EngineOptions.none());
    postStart = Immutable.list(postStart);
    preStop = Immutable.list(preStop);
    data = Immutable.map(data);
  }

  /** Returns a builder initialized with the given image and default values. */
  public static ContainerSpecBuilder of(String image) {
    return ContainerSpecBuilder.builder().image(image);
  }

  /** Returns a builder initialized with the values of this spec. */
  public ContainerSpecBuilder toBuilder() {
    return with();
  }

  /** Returns the time between the stop signal and SIGKILL, using the default if none is set. */
  public Duration effectiveStopGracePeriod() {
    return stopGracePeriod == null ? DEFAULT_STOP_GRACE_PERIOD : stopGracePeriod;
  }

  /**
   * Returns the longest time that a planned stop takes: the {@code pre_stop} hooks and the grace
   * period.
   */
  public Duration maxStopDuration() {
    return effectiveStopGracePeriod().plus(LifecycleHook.totalTimeout(preStop));
  }

  /**
   * Returns the time that the spec allows for its {@code post_start} hooks and each check's start
   * period.
   */
  public Duration startAllowance() {
    Duration time =
        LifecycleHook.totalTimeout(postStart)
            .plus(readiness == null ? Duration.ZERO : readiness.startPeriod());
    return healthCheck == null || healthCheck.startPeriod() == null
        ? time
        : time.plus(healthCheck.startPeriod());
  }

  /** Returns the {@code post_start} and {@code pre_stop} hooks. */
  public List<LifecycleHook> hooks() {
    return Stream.concat(postStart.stream(), preStop.stream()).toList();
  }

  /**
   * A file system mount in a container.
   *
   * @param type the mount type
   * @param source the host path or volume name, or empty
   * @param target the absolute path in the container
   * @param readOnly whether the mount is read-only
   * @param consistency the consistency setting as specified, or empty; it is ignored on Linux
   * @param propagation the propagation mode of a bind mount; empty means the engine's default
   * @param noCopy whether a new volume is left empty instead of being populated from the image
   * @param subpath the volume subdirectory to mount, or empty to mount the entire volume
   * @param volumeLabels the labels of a volume that is created on demand
   * @param volumeDriver the driver of a volume that is created on demand; empty means {@code local}
   * @param volumeOptions the options for that driver
   * @param tmpfsSizeBytes the size of a tmpfs, in bytes; 0 means unlimited
   * @param tmpfsMode the permission bits of a tmpfs; 0 means the default
   * @param tmpfsOptions additional tmpfs options in mount(8) syntax, for example {@code exec} or
   *     {@code uid=1000}
   */
  @Withers
  public record Mount(
      Type type,
      String source,
      String target,
      boolean readOnly,
      String consistency,
      String propagation,
      boolean noCopy,
      String subpath,
      Map<String, String> volumeLabels,
      String volumeDriver,
      Map<String, String> volumeOptions,
      long tmpfsSizeBytes,
      int tmpfsMode,
      List<String> tmpfsOptions)
      implements ContainerSpecMountBuilder.With {
    public Mount {
      consistency = Immutable.string(consistency);
      propagation = Immutable.string(propagation);
      subpath = Immutable.string(subpath);
      volumeLabels = Immutable.map(volumeLabels);
      volumeDriver = Immutable.string(volumeDriver);
      volumeOptions = Immutable.map(volumeOptions);
      tmpfsOptions = Immutable.list(tmpfsOptions);
    }

    /** Creates a mount that has no additional options. */
    public static Mount of(Type type, String source, String target, boolean readOnly) {
      return ContainerSpecMountBuilder.builder()
          .type(type)
          .source(source)
          .target(target)
          .readOnly(readOnly)
          .build();
    }

    /**
     * Returns whether the mount declares a volume configuration. A mount that does not can use any
     * existing volume with the same name. Mounts of external volumes have no labels.
     */
    public boolean declaresVolume() {
      return type == Type.VOLUME
          && !source.isEmpty()
          && (!volumeDriver.isEmpty()
              || !volumeOptions.isEmpty()
              || volumeLabels.containsKey(Stack.NAMESPACE_LABEL));
    }

    /** The type of a mount. */
    public enum Type {
      BIND,
      VOLUME,
      TMPFS,
      NPIPE,
      CLUSTER
    }
  }

  /**
   * A container health check. Unset values are inherited from the image.
   *
   * @param test {@code NONE}, {@code CMD …}, or {@code CMD-SHELL …}; empty to inherit
   * @param interval the time between checks; null to inherit
   * @param timeout the timeout for one check; null to inherit
   * @param startPeriod the startup period during which failures are not counted; null to inherit
   * @param startInterval the time between checks until the first success; null to inherit
   * @param retries the number of consecutive failures after which the container is unhealthy; 0 to
   *     inherit
   */
  public record HealthCheck(
      List<String> test,
      @Nullable Duration interval,
      @Nullable Duration timeout,
      @Nullable Duration startPeriod,
      @Nullable Duration startInterval,
      int retries) {
    public HealthCheck {
      test = Immutable.list(test);
    }
  }

  /** A process resource limit, with soft and hard values. */
  public record Ulimit(String name, long soft, long hard) {}

  /** The DNS resolver settings of a container. */
  public record Dns(List<String> nameservers, List<String> search, List<String> options) {
    private static final Dns NONE = new Dns(List.of(), List.of(), List.of());

    public Dns {
      nameservers = Immutable.list(nameservers);
      search = Immutable.list(search);
      options = Immutable.list(options);
    }
  }

  /** The log driver of a container, with its options. */
  public record LogDriver(String name, Map<String, String> options) {
    public LogDriver {
      options = Immutable.map(options);
    }
  }

  /**
   * A reference to a secret or config that is mounted as a file in the container.
   *
   * @param name the name of the secret or config
   * @param object the ID of the secret or config, or null until the reference is resolved
   * @param digest the digest of the referenced version, or empty until the reference is resolved
   * @param target a file name under {@code /run/secrets}, or an absolute path
   * @param uid the file's owner ID
   * @param gid the file's group ID
   * @param mode the file's permission bits
   * @param templateDriver the template language that the node uses to expand the content for each
   *     task, or empty if the content is not a template
   * @param archive whether the content is a {@link dev.skep.api.value.FileArchive}, which the node
   *     extracts and mounts at the target. The archive determines the owners and modes.
   * @param fillsVolume the name of a mounted volume that the node fills with the archive when it
   *     creates the volume, or empty to mount the content. A {@code uid} other than 0 then owns all
   *     files. See {@link WritableFiles} for an archive of one file.
   */
  @Withers
  public record FileReference(
      String name,
      @Nullable Id object,
      String digest,
      String target,
      String uid,
      String gid,
      int mode,
      String templateDriver,
      boolean archive,
      @SinceLevel(2) String fillsVolume)
      implements ContainerSpecFileReferenceBuilder.With {
    /** Name of the only supported template driver. */
    public static final String GOLANG = "golang";

    /** The mode with which a filled volume gives root's files to the container's user. */
    public static final int USER_WRITABLE = 0644;

    public FileReference {
      digest = Immutable.string(digest);
      templateDriver = Immutable.string(templateDriver);
      fillsVolume = Immutable.string(fillsVolume);
    }

    /** Creates a reference to content that is mounted as one file. */
    public FileReference(
        String name,
        @Nullable Id object,
        String digest,
        String target,
        String uid,
        String gid,
        int mode,
        String templateDriver) {
      this(name, object, digest, target, uid, gid, mode, templateDriver, false, "");
    }

    /** Returns whether the content is a template. */
    public boolean isTemplate() {
      return !templateDriver.isEmpty();
    }

    /** Returns a copy of this reference that treats the content as a template. */
    public FileReference asTemplate() {
      return withTemplateDriver(GOLANG);
    }

    /** Returns a copy of this reference that points to the given object and version digest. */
    public FileReference resolved(Id objectId, String version) {
      return withObject(objectId).withDigest(version);
    }
  }
}
