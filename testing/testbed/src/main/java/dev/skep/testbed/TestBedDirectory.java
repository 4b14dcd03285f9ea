package dev.skep.testbed;

import dev.skep.testbed.process.ProcessIdentity;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directory that holds a test bed's state, through which other processes can attach to it. The
 * test bed owns only the entries defined here and never deletes anything else.
 *
 * @param path the absolute path of the directory, which may also contain unrelated files
 */
record TestBedDirectory(Path path) {
  /**
   * Maximum length of the test bed directory's path, in bytes. Unix socket paths are limited to 107
   * bytes (see unix(7)), so the limit leaves space for the relative paths of the hosts' sockets.
   */
  static final int MAX_LENGTH = 70;

  TestBedDirectory {
    path = path.toAbsolutePath().normalize();
    if (path.toString().getBytes(StandardCharsets.UTF_8).length > MAX_LENGTH) {
      throw new TestBedException(
          ("test bed directory %s is longer than %d bytes, which is too long for Unix socket paths;"
                  + " use a shorter path")
              .formatted(path, MAX_LENGTH));
    }
    if (path.startsWith("/run") || path.startsWith("/proc") || path.startsWith("/etc")) {
      throw new TestBedException(
          ("test bed directory %s would be hidden by the hosts' own /run, /proc or /etc; use a"
                  + " different location")
              .formatted(path));
    }
  }

  /**
   * Returns the file that identifies the process that started the test bed. It is created before
   * any other file, and creation fails if it already exists.
   */
  Path owner() {
    return path.resolve("bed.owner");
  }

  /** Returns the file that identifies the test bed's init process. */
  Path process() {
    return path.resolve("bed.process");
  }

  /**
   * Returns the file that identifies the launcher, the process that waits for the test bed's init
   * process from outside its namespaces.
   */
  Path launcher() {
    return path.resolve("bed.launcher");
  }

  Path number() {
    return path.resolve("bed.number");
  }

  /** Returns the test bed's addresses, or empty if none were assigned. */
  Optional<TestBedAddresses> addresses() {
    return read(number()).map(text -> new TestBedAddresses(Integer.parseInt(text.strip())));
  }

  /**
   * Returns the file that stores the {@link TestBedSpec}. It is written last, so its presence means
   * that startup completed.
   */
  Path spec() {
    return path.resolve("bed.properties");
  }

  Path log() {
    return path.resolve("bed.log");
  }

  /**
   * Returns the path of a helper script. Scripts are stored as files, rather than passed inline, to
   * keep process listings readable.
   */
  Path script(String name) {
    return path.resolve("scripts").resolve(name);
  }

  Path hosts() {
    return path.resolve("hosts");
  }

  /** Claims the directory for the given process. Returns false if it is already claimed. */
  boolean claim(ProcessIdentity self) {
    try {
      Files.createDirectories(path);
      Files.writeString(owner(), self.toString(), StandardOpenOption.CREATE_NEW);
      return true;
    } catch (FileAlreadyExistsException e) {
      return false;
    } catch (IOException e) {
      throw new TestBedException("cannot write to test bed directory %s: %s".formatted(path, e), e);
    }
  }

  /** Copies the helper scripts from the class path to the directory. */
  void writeScripts() {
    try {
      Files.createDirectories(path.resolve("scripts"));
      for (String name :
          List.of(
              "bed.sh",
              "host.sh",
              "process.sh",
              "sid.sh",
              "accelerator.sh",
              "guest-host-disk.sh",
              "guest-host-boot.sh")) {
        Files.write(script(name), scriptOnClassPath(name));
      }
    } catch (IOException e) {
      throw new TestBedException(
          "cannot write the test bed scripts to %s: %s".formatted(path, e), e);
    }
  }

  /** Reads one of this package's helper scripts from the class path. */
  static byte[] scriptOnClassPath(String name) throws IOException {
    try (InputStream stream = TestBedDirectory.class.getResourceAsStream(name)) {
      if (stream == null) {
        throw new TestBedException(
            "the script " + name + " is missing from the class path of skep-testbed");
      }
      return stream.readAllBytes();
    }
  }

  /** Returns the process recorded in a file, or empty if there is none. */
  static Optional<ProcessIdentity> readProcess(Path file) {
    return read(file).filter(text -> !text.isBlank()).map(ProcessIdentity::parse);
  }

  /** Returns the content of a file, or empty if it does not exist. */
  static Optional<String> read(Path file) {
    try {
      return Optional.of(Files.readString(file));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Replaces the content of a file atomically. */
  static void write(Path file, String text) {
    try {
      Path tempFile = file.resolveSibling(file.getFileName() + ".new");
      Files.writeString(tempFile, text);
      Files.move(
          tempFile, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Deletes the test bed's files, and the directory itself if it is then empty. The owner file is
   * deleted last.
   */
  void delete() {
    deleteTree(hosts());
    deleteTree(path.resolve("scripts"));
    List.of(log(), number(), launcher(), process(), spec()).forEach(TestBedDirectory::deleteTree);
    deleteTree(owner());
    try (Stream<Path> remaining = Files.list(path)) {
      if (remaining.findAny().isEmpty()) {
        Files.deleteIfExists(path);
      }
    } catch (NoSuchFileException e) {
      // The directory has already been deleted.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Recursively deletes a file or directory without following symbolic links. Does nothing if the
   * path does not exist.
   */
  static void deleteTree(Path tree) {
    if (!Files.exists(tree, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    try {
      deleteRecursively(tree);
    } catch (IOException e) {
      throw new TestBedException("cannot delete %s: %s".formatted(tree, e), e);
    }
  }

  private static void deleteRecursively(Path tree) throws IOException {
    if (Files.isDirectory(tree, LinkOption.NOFOLLOW_LINKS)) {
      try (Stream<Path> children = Files.list(tree)) {
        for (Path child : children.toList()) {
          deleteRecursively(child);
        }
      }
    }
    Files.deleteIfExists(tree);
  }
}
