package dev.skep.agent.docker;

import dev.skep.agent.files.TaskFiles.TaskFile;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Converts mounts to the Engine API format, using the same validation rules and error messages as
 * Swarm.
 */
final class Mounts {
  /**
   * The first engine major version that supports volume subpaths. Older engines accept the option
   * but mount the whole volume.
   */
  private static final int MIN_SUBPATH_VERSION = 26;

  private static final Set<String> PROPAGATIONS =
      Set.of("private", "rprivate", "shared", "rshared", "slave", "rslave");

  private Mounts() {}

  /**
   * Returns whether a mount can be expressed in {@code HostConfig.Mounts}, which supports only a
   * few tmpfs options.
   */
  static boolean isStructured(Mount mount) {
    return mount.type() != Mount.Type.TMPFS || mount.tmpfsOptions().isEmpty();
  }

  /** Returns the tmpfs options as a single string, in the format of {@code docker run --tmpfs}. */
  static String tmpfsOptions(Mount mount) {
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

  /**
   * Converts a mount to the Engine API format.
   *
   * @param engineVersion the engine version, such as {@code 28.5.2}, used to reject options that an
   *     older engine would ignore
   */
  static Mapping of(Mount mount, String engineVersion) throws RuntimeFailure.Rejected {
    if (!mount.subpath().isEmpty() && isBefore(engineVersion, MIN_SUBPATH_VERSION)) {
      throw unsupported(
          mount,
          ("Docker Engine %s would mount the whole volume; volume subpaths require version %s or"
                  + " later")
              .formatted(engineVersion, MIN_SUBPATH_VERSION));
    }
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
  static Mapping of(TaskFile file) throws RuntimeFailure.Rejected {
    return bind(Mount.of(Mount.Type.BIND, file.source().toString(), file.target(), true));
  }

  /** Rejects mounts that share a target path, using Swarm's error message. */
  static void checkDistinct(Iterable<Mount> mounts) throws RuntimeFailure.Rejected {
    Set<String> targets = new HashSet<>();
    for (Mount mount : mounts) {
      if (!targets.add(mount.target())) {
        throw new RuntimeFailure.Rejected("duplicate mount point: " + mount.target());
      }
    }
  }

  private static Mapping bind(Mount mount) throws RuntimeFailure.Rejected {
    if (!mount.source().startsWith("/")) {
      throw new RuntimeFailure.Rejected(
          "invalid bind mount source, must be an absolute path: " + mount.source());
    }
    if (!mount.propagation().isEmpty() && !PROPAGATIONS.contains(mount.propagation())) {
      throw unsupported(mount, "unknown propagation mode \"" + mount.propagation() + "\"");
    }
    return common("bind", mount)
        .putIfNotEmpty("BindOptions.Propagation", Tree.of(mount.propagation()))
        .build();
  }

  private static Mapping volume(Mount mount) throws RuntimeFailure.Rejected {
    if (mount.source().startsWith("/")) {
      throw new RuntimeFailure.Rejected(
          "invalid volume mount source, must not be an absolute path: " + mount.source());
    }
    if (!mount.propagation().isEmpty()) {
      throw unsupported(mount, "propagation is only supported for bind mounts");
    }
    JsonObjectBuilder options =
        new JsonObjectBuilder()
            .put("NoCopy", Tree.of(mount.noCopy()))
            .put("Labels", Tree.ofStringMap(mount.volumeLabels()))
            .putIfNotEmpty("Subpath", Tree.of(mount.subpath()));
    if (!mount.volumeDriver().isEmpty() || !mount.volumeOptions().isEmpty()) {
      String driver = mount.volumeDriver().isEmpty() ? "local" : mount.volumeDriver();
      options
          .put("DriverConfig.Name", Tree.of(driver))
          .put("DriverConfig.Options", Tree.ofStringMap(mount.volumeOptions()));
    }
    return common("volume", mount).put("VolumeOptions", options.build()).build();
  }

  private static Mapping tmpfs(Mount mount) throws RuntimeFailure.Rejected {
    if (!mount.source().isEmpty()) {
      throw new RuntimeFailure.Rejected("invalid tmpfs source, source must be empty");
    }
    return common("tmpfs", mount)
        .putIfNotEmpty(
            "TmpfsOptions.SizeBytes", EngineOptionsMapper.nonNegative(mount.tmpfsSizeBytes()))
        .putIfNotEmpty("TmpfsOptions.Mode", Tree.of(mount.tmpfsMode()))
        .build();
  }

  private static JsonObjectBuilder common(String type, Mount mount) {
    return new JsonObjectBuilder()
        .put("Type", Tree.of(type))
        // A volume without a source is anonymous and is removed with the container.
        .putIfNotEmpty("Source", Tree.of(mount.source()))
        .put("Target", Tree.of(mount.target()))
        .put("ReadOnly", Tree.of(mount.readOnly()));
  }

  private static boolean isBefore(String version, int major) {
    int end = version.indexOf('.');
    try {
      return end > 0 && Integer.parseInt(version.substring(0, end)) < major;
    } catch (NumberFormatException e) {
      return false;
    }
  }

  private static RuntimeFailure.Rejected unsupported(Mount mount, String reason) {
    return new RuntimeFailure.Rejected("mount " + mount.target() + ": " + reason);
  }
}
