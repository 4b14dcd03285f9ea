package dev.skep.api.model;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.Mount;

/**
 * Recognizes the writable mount of a single project file. It is a filled volume that is mounted
 * with a subpath. The volume has one file for each deployed version, so that a new version never
 * overwrites what a container has written.
 */
public final class WritableFiles {
  private WritableFiles() {}

  /** Returns whether a mount of a container is a writable file. */
  public static boolean includes(ContainerSpec container, Mount mount) {
    return container.secrets().stream().anyMatch(file -> belongTogether(file, mount));
  }

  /** Returns whether a secret of a container is the content of a writable file. */
  public static boolean includes(ContainerSpec container, FileReference file) {
    return container.mounts().stream().anyMatch(mount -> belongTogether(file, mount));
  }

  /** Returns the directory in the container that has all versions of the file at a path. */
  public static String versionDirectory(String target) {
    return "/.skep" + target;
  }

  private static boolean belongTogether(FileReference file, Mount mount) {
    return !mount.subpath().isEmpty()
        && !file.fillsVolume().isEmpty()
        && file.fillsVolume().equals(mount.source())
        && file.target().equals(mount.target());
  }
}
