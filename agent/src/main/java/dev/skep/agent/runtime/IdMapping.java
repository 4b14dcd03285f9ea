package dev.skep.agent.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;

/**
 * Maps the user and group IDs of a container to those of the host (user_namespaces(7)). The
 * container's IDs count from 0 through the ranges in their order.
 */
public record IdMapping(List<Range> users, List<Range> groups) {
  private static final List<Range> ALL_IDS = List.of(new Range(0, 1L << Integer.SIZE));

  /** The mapping of a container in the host's user namespace. */
  public static final IdMapping IDENTITY = new IdMapping(ALL_IDS, ALL_IDS);

  /** Consecutive IDs of the host. */
  public record Range(long first, long count) {}

  public IdMapping {
    users = List.copyOf(users);
    groups = List.copyOf(groups);
  }

  /**
   * Gives a file the owner that a container sees as the given unsigned IDs. A symbolic link is not
   * followed.
   *
   * @throws IOException also if one of the IDs does not exist in the container
   */
  public void setOwner(Path file, int uid, int gid) throws IOException {
    int user = toHost(users, uid, "uid");
    int group = toHost(groups, gid, "gid");
    Files.setAttribute(file, "unix:uid", user, LinkOption.NOFOLLOW_LINKS);
    Files.setAttribute(file, "unix:gid", group, LinkOption.NOFOLLOW_LINKS);
  }

  private static int toHost(List<Range> ranges, int id, String kind) throws IOException {
    long offset = Integer.toUnsignedLong(id);
    for (Range range : ranges) {
      if (offset < range.count()) {
        return (int) (range.first() + offset);
      }
      offset -= range.count();
    }
    throw new IOException(
        "%1$s %2$s is outside the range of the engine's userns-remap setting; use a lower ID, or extend the range in /etc/sub%1$s"
            .formatted(kind, Integer.toUnsignedString(id)));
  }
}
