package dev.skep.agent.docker;

import dev.skep.agent.files.TaskFiles.TaskFile;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.tree.Mapping;
import dev.skep.api.tree.RecordBuilder;
import dev.skep.api.tree.Tree;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Mounts as the engine wants them, with swarm's checks and texts. */
final class Mounts {
  /** Engines before take the option and mount the whole volume. */
  private static final int FIRST_WITH_SUBPATHS = 26;

  private static final Set<String> PROPAGATIONS =
      Set.of("private", "rprivate", "shared", "rshared", "slave", "rslave");

  private Mounts() {}

  /** Whether a mount is one of the engine's structured ones, which know few options of a tmpfs. */
  static boolean isStructured(Mount mount) {
    return mount.type() != Mount.Type.TMPFS || mount.tmpfsOptions().isEmpty();
  }

  /** The options of a tmpfs in one text, as {@code docker run --tmpfs} takes them. */
  static String tmpfsText(Mount mount) {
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
   * The engine's form of a mount.
   *
   * @param engineVersion for example {@code 28.5.2}; older engines ignore some options
   */
  static Mapping of(Mount mount, String engineVersion) throws RuntimeFailure.Refused {
    if (!mount.subpath().isEmpty() && isBefore(engineVersion, FIRST_WITH_SUBPATHS)) {
      throw unsupported(
          mount,
          "the engine %s would mount the whole volume; a part of one needs Docker %s or newer"
              .formatted(engineVersion, FIRST_WITH_SUBPATHS));
    }
    if (!mount.target().startsWith("/")) {
      throw new RuntimeFailure.Refused(
          "invalid mount target, must be an absolute path: " + mount.target());
    }
    return switch (mount.type()) {
      case BIND -> bind(mount);
      case VOLUME -> volume(mount);
      case TMPFS -> tmpfs(mount);
      case NPIPE -> throw unsupported(mount, "named pipes exist only on Windows");
      case CLUSTER -> throw unsupported(mount, "this agent has no cluster volumes");
    };
  }

  /** The engine's form of the mount that shows a secret or a config to its container. */
  static Mapping of(TaskFile file) throws RuntimeFailure.Refused {
    return bind(Mount.of(Mount.Type.BIND, file.source().toString(), file.target(), true));
  }

  /** Refuses two mounts at one place, in swarm's words. */
  static void checkDistinct(Iterable<Mount> mounts) throws RuntimeFailure.Refused {
    Set<String> targets = new HashSet<>();
    for (Mount mount : mounts) {
      if (!targets.add(mount.target())) {
        throw new RuntimeFailure.Refused("duplicate mount point: " + mount.target());
      }
    }
  }

  private static Mapping bind(Mount mount) throws RuntimeFailure.Refused {
    if (!mount.source().startsWith("/")) {
      throw new RuntimeFailure.Refused(
          "invalid bind mount source, must be an absolute path: " + mount.source());
    }
    if (!mount.propagation().isEmpty() && !PROPAGATIONS.contains(mount.propagation())) {
      throw unsupported(mount, "propagation \"" + mount.propagation() + "\" is unknown");
    }
    return common("bind", mount)
        .say("BindOptions.Propagation", Tree.of(mount.propagation()))
        .build();
  }

  private static Mapping volume(Mount mount) throws RuntimeFailure.Refused {
    if (mount.source().startsWith("/")) {
      throw new RuntimeFailure.Refused(
          "invalid volume mount source, must not be an absolute path: " + mount.source());
    }
    if (!mount.propagation().isEmpty()) {
      throw unsupported(mount, "only bind mounts have a propagation");
    }
    RecordBuilder options =
        new RecordBuilder()
            .put("NoCopy", Tree.of(mount.noCopy()))
            .put("Labels", Tree.ofPairs(mount.volumeLabels()))
            .say("Subpath", Tree.of(mount.subpath()));
    if (!mount.volumeDriver().isEmpty() || !mount.volumeOptions().isEmpty()) {
      String driver = mount.volumeDriver().isEmpty() ? "local" : mount.volumeDriver();
      options
          .put("DriverConfig.Name", Tree.of(driver))
          .put("DriverConfig.Options", Tree.ofPairs(mount.volumeOptions()));
    }
    return common("volume", mount).put("VolumeOptions", options.build()).build();
  }

  private static Mapping tmpfs(Mount mount) throws RuntimeFailure.Refused {
    if (!mount.source().isEmpty()) {
      throw new RuntimeFailure.Refused("invalid tmpfs source, source must be empty");
    }
    return common("tmpfs", mount)
        .say("TmpfsOptions.SizeBytes", EngineSettings.amount(mount.tmpfsSizeBytes()))
        .say("TmpfsOptions.Mode", Tree.of(mount.tmpfsMode()))
        .build();
  }

  private static RecordBuilder common(String type, Mount mount) {
    return new RecordBuilder()
        .put("Type", Tree.of(type))
        // A volume without a source is an anonymous one, which goes with the container.
        .say("Source", Tree.of(mount.source()))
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

  private static RuntimeFailure.Refused unsupported(Mount mount, String why) {
    return new RuntimeFailure.Refused("mount " + mount.target() + ": " + why);
  }
}
