package dev.skep.agent.files;

import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Node;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.FileArchive;
import dev.skep.api.wire.agent.AssignedTask;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Stores secrets and configs as files on a host tmpfs, with one directory per task. Only the
 * agent's user can access the directories. Containers see the files through bind mounts.
 */
public final class TaskFiles {
  private static final Path SECRETS = Path.of("/run/secrets");
  private static final Path CONFIGS = Path.of("/");
  private static final int PERMISSION_BITS = 07777;

  private final Path root;

  /**
   * A file to mount into a container.
   *
   * @param source the path on the host
   * @param target the path in the container
   */
  public record TaskFile(Path source, String target) {}

  /** Creates a store under the given directory, which is created on first use. */
  public TaskFiles(Path root) {
    this.root = root;
  }

  /**
   * Writes a task's files, replacing any existing ones and expanding templates.
   *
   * @param ids the ID mapping of the task's container
   */
  public List<TaskFile> write(
      AssignedTask task, Node.Description host, Map<String, Bytes> contents, IdMapping ids)
      throws RuntimeFailure.Rejected {
    ContainerSpec declared = task.spec().container();
    ContainerSpec container =
        declared.withSecrets(
            declared.secrets().stream().filter(file -> file.fillsVolume().isEmpty()).toList());
    if (container.secrets().isEmpty() && container.configs().isEmpty()) {
      return List.of();
    }
    try {
      PayloadTemplates templates = new PayloadTemplates(task, host, contents);
      checkArchives(container, contents);
      prepareRoot();
      Path directory = directory(task.id());
      remove(task.id());
      createPrivateDirectory(directory);
      List<TaskFile> files = new ArrayList<>();
      for (FileReference secret : container.secrets()) {
        files.add(
            write(directory, files.size(), "secret", SECRETS, secret, contents, templates, ids));
      }
      for (FileReference config : container.configs()) {
        files.add(
            write(directory, files.size(), "config", CONFIGS, config, contents, templates, ids));
      }
      createMountPoints(container, files);
      return files;
    } catch (IOException e) {
      throw new RuntimeFailure.Rejected("cannot write secrets and configs: " + messageOf(e), e);
    }
  }

  /** A client of the Docker API can mount archives that the manifest reader has not checked. */
  private static void checkArchives(ContainerSpec container, Map<String, Bytes> contents)
      throws RuntimeFailure.Rejected {
    long bytes = 0;
    for (FileReference file :
        Stream.concat(container.secrets().stream(), container.configs().stream()).toList()) {
      Bytes content = contents.get(file.digest());
      try {
        bytes += file.archive() && content != null ? FileArchive.decode(content).memoryBytes() : 0;
      } catch (IOException _) {
        // Extracting the archive reports the error with the name of its secret.
      }
      Optional<String> problem = FileArchive.validateTaskMemory(bytes);
      if (problem.isPresent()) {
        throw new RuntimeFailure.Rejected(problem.get());
      }
    }
  }

  /** Returns the directory for the files of the node's proxy, which belong to no single task. */
  public Path proxyDirectory() {
    return root.resolve("proxy");
  }

  /** Returns the file for the hooks of floating addresses, which contain secrets. */
  public Path moveHookFile() {
    return root.resolve("hooks");
  }

  /** Removes a task's files, if it has any. */
  public void remove(Id task) throws IOException {
    AtomicFile.deleteTree(directory(task));
  }

  /** Returns the IDs of the tasks that have files. */
  public List<Id> tasks() throws IOException {
    if (!Files.exists(root)) {
      return List.of();
    }
    try (Stream<Path> directories = Files.list(root)) {
      return directories
          .map(directory -> directory.getFileName().toString())
          .filter(name -> name.length() == Id.TEXT_LENGTH)
          .map(Id::parse)
          .toList();
    }
  }

  /**
   * Creates the root directory and ensures that it is on a tmpfs. This method is synchronized
   * because mounting a second tmpfs would hide the files already written to the first.
   */
  public synchronized void prepareRoot() throws IOException {
    if (!Files.exists(root)) {
      Files.createDirectories(root.toAbsolutePath().getParent());
      createPrivateDirectory(root);
    }
    Tmpfs.ensure(root);
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));
  }

  private static void createPrivateDirectory(Path directory) throws IOException {
    Files.createDirectory(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
  }

  private Path directory(Id task) {
    return root.resolve(task.toString());
  }

  private static TaskFile write(
      Path directory,
      int index,
      String kind,
      Path base,
      FileReference file,
      Map<String, Bytes> contents,
      PayloadTemplates templates,
      IdMapping ids)
      throws IOException, RuntimeFailure.Rejected {
    String description = kind + " " + file.name();
    Bytes content = contents.get(file.digest());
    if (content == null) {
      throw new RuntimeFailure.Rejected(
          description + ": the data has not been received from the managers");
    }
    Path path = directory.resolve(String.valueOf(index));
    TaskFile written = new TaskFile(path, base.resolve(file.target()).normalize().toString());
    if (file.archive()) {
      extract(description, content, path, ids);
      return written;
    }
    Bytes expanded = templates.expand(file, description, content);
    Files.createFile(
        path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.write(path, expanded.toArray(), StandardOpenOption.WRITE);
    try {
      ids.setOwner(
          path,
          number(description + ": uid", file.uid()),
          number(description + ": gid", file.gid()));
      Files.setAttribute(path, "unix:mode", file.mode() & PERMISSION_BITS);
    } catch (FileSystemException e) {
      throw new RuntimeFailure.Rejected(
          description + ": cannot set the owner and mode; skepd must run as root: " + messageOf(e),
          e);
    } catch (IOException e) {
      throw new RuntimeFailure.Rejected(description + ": " + messageOf(e), e);
    }
    return written;
  }

  private static void extract(String description, Bytes content, Path path, IdMapping ids)
      throws RuntimeFailure.Rejected {
    try {
      ArchiveFiles.extract(FileArchive.decode(content), path, ids);
    } catch (IOException e) {
      // The message of a file system error has a file name, which is part of the secret.
      String reason =
          e instanceof FileSystemException failure
              ? Objects.requireNonNullElse(failure.getReason(), e.getClass().getSimpleName())
              : messageOf(e);
      throw new RuntimeFailure.Rejected(description + ": cannot extract the files: " + reason);
    }
  }

  /** Creates the missing mount points of the mounts that are inside an extracted directory. */
  private static void createMountPoints(ContainerSpec container, List<TaskFile> files)
      throws IOException {
    for (TaskFile parent : files) {
      if (!Files.isDirectory(parent.source())) {
        continue;
      }
      for (TaskFile file : files) {
        createMountPoint(parent, file.target(), Files.isDirectory(file.source()));
      }
      for (ContainerSpec.Mount mount : container.mounts()) {
        // The type of a host path or a subpath is known only to the engine.
        if (mount.type() != ContainerSpec.Mount.Type.BIND && mount.subpath().isEmpty()) {
          createMountPoint(parent, mount.target(), true);
        }
      }
    }
  }

  private static void createMountPoint(TaskFile parent, String target, boolean isDirectory)
      throws IOException {
    String prefix = parent.target() + "/";
    List<String> names = List.of(target.split("/"));
    if (target.startsWith(prefix) && !names.contains("..") && !target.contains("\0")) {
      ArchiveFiles.createMountPoint(
          parent.source(), target.substring(prefix.length()), isDirectory);
    }
  }

  private static int number(String description, String text) throws RuntimeFailure.Rejected {
    if (text.isEmpty()) {
      return 0;
    }
    try {
      return Integer.parseUnsignedInt(text);
    } catch (NumberFormatException e) {
      throw new RuntimeFailure.Rejected(description + " must be a number, not \"" + text + "\"", e);
    }
  }

  private static String messageOf(IOException e) {
    return e.getMessage() == null ? e.toString() : e.getMessage();
  }
}
