package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.positive;
import static dev.skep.agent.docker.EngineModel.positiveInt;

import com.github.dockerjava.api.model.BindOptions;
import com.github.dockerjava.api.model.BindPropagation;
import com.github.dockerjava.api.model.Driver;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.TmpfsOptions;
import com.github.dockerjava.api.model.VolumeOptions;
import dev.skep.agent.docker.EngineModel.SubpathVolumeOptions;
import dev.skep.agent.files.TaskFiles.TaskFile;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts mounts to the Engine API format, using the same validation rules and error messages as
 * Swarm.
 */
final class Mounts {
  private static final Map<String, BindPropagation> PROPAGATIONS =
      Map.ofEntries(
          Map.entry("private", BindPropagation.PRIVATE),
          Map.entry("rprivate", BindPropagation.R_PRIVATE),
          Map.entry("shared", BindPropagation.SHARED),
          Map.entry("rshared", BindPropagation.R_SHARED),
          Map.entry("slave", BindPropagation.SLAVE),
          Map.entry("rslave", BindPropagation.R_SLAVE));

  /** The driver options of a mount that must not create its volume. See {@link #ofExisting}. */
  static final Map<String, String> MUST_EXIST = Map.of("volume-must-exist", "true");

  private Mounts() {}

  /**
   * Returns whether a mount can be expressed in {@code HostConfig.Mounts}, which supports only a
   * few tmpfs options.
   */
  static boolean isStructured(ContainerSpec.Mount mount) {
    return mount.type() != ContainerSpec.Mount.Type.TMPFS || mount.tmpfsOptions().isEmpty();
  }

  /** Returns the tmpfs options as a single string, in the format of {@code docker run --tmpfs}. */
  static String tmpfsOptions(ContainerSpec.Mount mount) {
    List<String> options = new ArrayList<>();
    if (mount.readOnly()) {
      options.add("ro");
    }
    if (mount.tmpfsSizeBytes() > 0) {
      options.add("size=" + mount.tmpfsSizeBytes());
    }
    if (mount.tmpfsMode() != 0) {
      options.add("mode=" + Integer.toOctalString(mount.tmpfsMode()));
    }
    options.addAll(mount.tmpfsOptions());
    return String.join(",", options);
  }

  /** Converts a mount to the Engine API format. */
  static Mount of(ContainerSpec.Mount mount) throws RuntimeFailure.Rejected {
    if (!mount.target().startsWith("/")) {
      throw new RuntimeFailure.Rejected(
          "invalid mount target, must be an absolute path: " + mount.target());
    }
    return switch (mount.type()) {
      case BIND -> bind(mount);
      case VOLUME -> volume(mount);
      case TMPFS -> tmpfs(mount);
      case NPIPE -> throw unsupported(mount, "named pipes are only supported on Windows");
      case CLUSTER -> throw unsupported(mount, "cluster volumes are not supported");
    };
  }

  /** Returns the read-only bind mount that exposes a secret or config file to its container. */
  static Mount of(TaskFile file) throws RuntimeFailure.Rejected {
    return bind(
        ContainerSpec.Mount.of(
            ContainerSpec.Mount.Type.BIND, file.source().toString(), file.target(), true));
  }

  /**
   * Returns a mount of a local volume for which the engine fails instead of creating the volume.
   * The engine validates driver options only when it creates a volume, so an invalid one has that
   * effect.
   */
  static Mount ofExisting(String volume, String target, boolean writable) {
    Driver driver = new Driver().withName("local").withOptions(MUST_EXIST);
    return new Mount()
        .withType(MountType.VOLUME)
        .withSource(volume)
        .withTarget(target)
        .withReadOnly(!writable)
        .withVolumeOptions(new VolumeOptions().withNoCopy(true).withDriverConfig(driver));
  }

  /** Rejects mounts that share a target path, using Swarm's error message. */
  static void checkDistinct(Iterable<ContainerSpec.Mount> mounts) throws RuntimeFailure.Rejected {
    Set<String> targets = new HashSet<>();
    for (ContainerSpec.Mount mount : mounts) {
      if (!targets.add(mount.target())) {
        throw new RuntimeFailure.Rejected("duplicate mount point: " + mount.target());
      }
    }
  }

  private static Mount bind(ContainerSpec.Mount mount) throws RuntimeFailure.Rejected {
    if (!mount.source().startsWith("/")) {
      throw new RuntimeFailure.Rejected(
          "invalid bind mount source, must be an absolute path: " + mount.source());
    }
    @Nullable BindPropagation propagation = PROPAGATIONS.get(mount.propagation());
    if (propagation == null && !mount.propagation().isEmpty()) {
      throw unsupported(mount, "unknown propagation mode \"" + mount.propagation() + "\"");
    }
    return common(MountType.BIND, mount)
        .withBindOptions(
            propagation == null ? null : new BindOptions().withPropagation(propagation));
  }

  private static Mount volume(ContainerSpec.Mount mount) throws RuntimeFailure.Rejected {
    if (mount.source().startsWith("/")) {
      throw new RuntimeFailure.Rejected(
          "invalid volume mount source, must not be an absolute path: " + mount.source());
    }
    if (!mount.propagation().isEmpty()) {
      throw unsupported(mount, "propagation is only supported for bind mounts");
    }
    VolumeOptions options =
        new SubpathVolumeOptions(mount.subpath())
            .withNoCopy(mount.noCopy())
            .withLabels(mount.volumeLabels());
    if (!mount.volumeDriver().isEmpty() || !mount.volumeOptions().isEmpty()) {
      String driver = mount.volumeDriver().isEmpty() ? "local" : mount.volumeDriver();
      options.withDriverConfig(new Driver().withName(driver).withOptions(mount.volumeOptions()));
    }
    return common(MountType.VOLUME, mount).withVolumeOptions(options);
  }

  private static Mount tmpfs(ContainerSpec.Mount mount) throws RuntimeFailure.Rejected {
    if (!mount.source().isEmpty()) {
      throw new RuntimeFailure.Rejected("invalid tmpfs source, source must be empty");
    }
    return common(MountType.TMPFS, mount)
        .withTmpfsOptions(
            new TmpfsOptions()
                .withSizeBytes(positive(mount.tmpfsSizeBytes()))
                .withMode(positiveInt(mount.tmpfsMode())));
  }

  private static Mount common(MountType type, ContainerSpec.Mount mount) {
    // A volume without a source is anonymous and is removed with the container.
    return new Mount()
        .withType(type)
        .withSource(mount.source())
        .withTarget(mount.target())
        .withReadOnly(mount.readOnly());
  }

  private static RuntimeFailure.Rejected unsupported(ContainerSpec.Mount mount, String reason) {
    return new RuntimeFailure.Rejected("mount " + mount.target() + ": " + reason);
  }
}
