package dev.skep.agent.transfer;

import dev.skep.net.netlink.Errno;
import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.FileHandle.Status;
import dev.skep.net.netlink.KernelException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Carries out one {@link PassPlan} between two local directories. It starts a process only to
 * delete a directory. Its sets contain hashes, and a collision causes only unnecessary work.
 */
final class MirrorPass implements AutoCloseable {
  private final PassPlan plan;
  private final FileTree source;
  private final FileTree target;
  private final FileCopier copier;
  private final ChangeTracker tracker;
  private final FileCopier.Meter meter;
  private final Predicate<ListedFile> isTemporary;

  /** Has a link to the copy of each inode with several names, so that the heap needs no map. */
  private final Path links;

  /** The paths of the directories whose metadata must be copied after their entries. */
  private final BitSet directories = new BitSet();

  /** The target's inodes with several names that already are the copy of an original. */
  private final BitSet usedInodes = new BitSet();

  /**
   * Creates a pass, which takes over no resource.
   *
   * @param links a path on the target's file system, for a temporary directory
   * @param isTemporary whether an original will be copied again soon
   */
  MirrorPass(
      PassPlan plan,
      FileTree source,
      FileTree target,
      Path links,
      ChangeTracker tracker,
      FileCopier.Meter meter,
      Predicate<ListedFile> isTemporary) {
    this.plan = plan;
    this.source = source;
    this.target = target;
    this.links = links;
    this.tracker = tracker;
    this.meter = meter;
    this.isTemporary = isTemporary;
    this.copier = new FileCopier(meter);
  }

  /** Renames the copies of renamed originals, so that {@link #copy} writes only their changes. */
  void followRenames() throws IOException {
    target.reset();
    for (PassPlan.Base base : plan.findBases(_ -> false)) {
      String from = base.copy().path();
      String to = base.original().path();
      try (FileHandle copy = base.isRenamed() ? target.find(from) : null) {
        if (copy != null) {
          meter.add(0);
          Status before = copy.status();
          if (target.rename(from, to)) {
            tracker.track(to, before, 0);
            changeParent(from);
            changeParent(to);
          }
        }
      }
    }
  }

  /** Deletes the target's files whose paths are the lines of a file. */
  void delete(Path paths, Sandbox sandbox) throws IOException, InterruptedException {
    Path trees = paths.resolveSibling(paths.getFileName() + ".directories");
    try {
      target.reset();
      try (NulLines lines = new NulLines(paths);
          OutputStream remaining = NulLines.create(trees)) {
        for (String path = lines.next(); path != null; path = lines.next()) {
          meter.add(0);
          try (FileHandle file = target.find(path)) {
            if (file != null && file.status().isDirectory()) {
              NulLines.write(remaining, path);
              changeParent(path);
            } else if (file != null) {
              changeParent(path).unlink(FileTree.nameOf(path));
            }
          }
        }
      }
      if (Files.size(trees) > 0) {
        sandbox.delete(trees);
      }
    } finally {
      Files.deleteIfExists(trees);
    }
  }

  /** Copies the files that have changed. The checkpoint omits files that vanish. */
  void copy() throws IOException {
    source.reset();
    target.reset();
    deleteLinks(links);
    if (plan.hasLinkedChanges()) {
      plan.visit((original, copy, unchanged) -> {
        if (unchanged && copy != null && copy.isLinked()) {
          usedInodes.set(PassPlan.hash(copy.inode()));
        }
      });
    }
    try (FileHandle linked = FileHandle.of(Files.createDirectory(links))) {
      plan.visit((original, _, unchanged) -> {
        if (!unchanged) {
          withOriginal(original, from -> copyFile(original, from, linked));
        }
      });
    } finally {
      deleteLinks(links);
    }
    plan.visit((original, _, _) -> {
      if (original.isDirectory() && directories.get(PassPlan.hash(original.path()))) {
        withOriginal(original, from -> copyDirectoryMetadata(original, from));
      }
    });
  }

  private interface Step {
    /** Returns whether the file was copied. */
    boolean run(FileHandle original) throws IOException;
  }

  private void withOriginal(ListedFile original, Step step) throws IOException {
    meter.add(0);
    try (FileHandle from = source.find(original.path())) {
      if (from == null || !original.isSameFile(from.status()) || !step.run(from)) {
        plan.reject(original.path());
      }
    } catch (KernelException e) {
      throw failure(original, e);
    }
  }

  /** Describes an error that occurred while a file was copied. */
  static IOException failure(ListedFile original, KernelException e) {
    if (e.errno() == Errno.ENOSPC || e.errno() == Errno.EDQUOT) {
      return new DiskBudget.ExceededException(
          "no space is left for the copy of " + original.name(), "the disk or its quota is full");
    }
    return new IOException("%s: %s".formatted(original.name(), e.getMessage()), e);
  }

  private boolean copyFile(ListedFile original, FileHandle from, FileHandle linked)
      throws IOException {
    String path = original.path();
    String name = FileTree.nameOf(path);
    if (original.isDirectory()) {
      directories.set(PassPlan.hash(path));
    }
    if (path.equals(ListedFile.ROOT)) {
      return true;
    } else if (target.parent(path) == null) {
      return false;
    }
    Status wanted = from.status();
    String key = wanted.fileSystem() + "-" + wanted.inode();
    try (FileHandle existing = target.find(path);
        FileHandle first = original.isLinked() ? linked.find(key) : null) {
      Status present = existing == null ? null : existing.status();
      if (present == null || !canKeep(present, wanted, first)) {
        FileHandle parent = changeParent(path);
        if (present != null) {
          parent.unlink(name);
        }
        if (first != null) {
          parent.link(name, linked, key);
        } else {
          parent.createLike(name, from);
        }
      }
      if (first != null || wanted.isDirectory()) {
        return true;
      }
    }
    try (FileHandle to = Objects.requireNonNull(target.find(path))) {
      if (original.isLinked()) {
        usedInodes.set(PassPlan.hash(Long.toUnsignedString(to.status().inode())));
        linked.link(key, Objects.requireNonNull(target.parent(path)), name);
      }
      if (wanted.isRegular()) {
        ChangeTracker.Changes changes = tracker.track(path, to.status(), original.size());
        copier.copyContent(from, to, original.size(), isTemporary.test(original), changes);
      }
      FileMetadata.of(from).applyTo(to, true);
    }
    return true;
  }

  /**
   * Returns whether an existing file can become the copy of an original.
   *
   * @param first the copy that another name of the original already has
   */
  private boolean canKeep(Status present, Status wanted, @Nullable FileHandle first) {
    if (first != null) {
      return present.inode() == first.status().inode();
    } else if (present.type() != wanted.type() || !wanted.isRegular()) {
      return present.isDirectory() && wanted.isDirectory();
    }
    // A write would change the other names too, so each inode can serve only one original.
    int hash = PassPlan.hash(Long.toUnsignedString(present.inode()));
    boolean free = present.links() == 1 || (wanted.links() > 1 && !usedInodes.get(hash));
    if (present.links() > 1 && free) {
      usedInodes.set(hash);
    }
    return free;
  }

  private boolean copyDirectoryMetadata(ListedFile original, FileHandle from) {
    try (FileHandle to = target.find(original.path())) {
      if (to == null || !to.status().isDirectory()) {
        return false;
      }
      FileMetadata.of(from).applyTo(to, true);
      return true;
    }
  }

  /** Returns the target's directory of a file, whose modification time must be set again. */
  private FileHandle changeParent(String path) {
    directories.set(PassPlan.hash(FileTree.parentOf(path)));
    return Objects.requireNonNull(target.parent(path));
  }

  /** Deletes the temporary directory of a pass, if it exists. */
  static void deleteLinks(Path links) throws IOException {
    if (Files.exists(links)) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(links)) {
        for (Path entry : entries) {
          Files.delete(entry);
        }
      }
      Files.delete(links);
    }
  }

  @Override
  public void close() {
    copier.close();
  }
}
