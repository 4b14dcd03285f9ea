package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.TestBedException;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * An emulated machine that runs a Java program on a Debian kernel, for testing features that this
 * machine's kernel lacks. Without hardware virtualization it is about ten times slower.
 *
 * <p>The guest provides {@code sh}, {@code ip}, {@code bridge}, {@code nft}, {@code ipvsadm},
 * {@code nsenter} and {@code sysctl}. It has an in-memory file system and no external network.
 */
public final class QemuGuest {
  /**
   * Timeout for building the guest image, which downloads 27 MB of packages and links a Java
   * runtime.
   */
  private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(10);

  private static final String BUILD_SCRIPT = "guest.sh";
  private static final String BOOT_SCRIPT = "guest-boot.sh";
  private static final String INIT_SCRIPT = "guest-init.sh";
  private static final String ACCELERATOR_SCRIPT = "accelerator.sh";

  private final Path directory;

  private QemuGuest(Path directory) {
    this.directory = directory;
  }

  /**
   * Returns whether this machine can run a guest, which requires root privileges, x86-64 and
   * Debian.
   */
  public static boolean isSupported() {
    try {
      return Prerequisites.isRoot()
          && System.getProperty("os.arch").equals("amd64")
          && Files.readAllLines(Path.of("/etc/os-release")).contains("ID=debian");
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Builds the guest image from Debian packages and this machine's binaries, unless it is already
   * cached. Missing tools are installed through {@link Prerequisites}.
   *
   * @param cache the cache directory, which only one process may use at a time
   * @throws TestBedException if a prerequisite is unavailable; the message names it
   */
  public static QemuGuest prepare(Path cache) {
    Prerequisites.ensureForGuest();
    Path scripts = cache.toAbsolutePath();
    Stream.of(BUILD_SCRIPT, BOOT_SCRIPT, INIT_SCRIPT, ACCELERATOR_SCRIPT)
        .forEach(name -> writeScript(scripts, name));
    // An image that was built with a different Java version cannot be reused.
    Path imageDirectory = scripts.resolve("java-" + Runtime.version());
    if (!Files.exists(imageDirectory.resolve("system"))) {
      Command.of(
              "sh",
              scripts.resolve(BUILD_SCRIPT).toString(),
              imageDirectory.toString(),
              System.getProperty("java.home"),
              Prerequisites.staticBusybox().orElseThrow().toString())
          .run(BUILD_TIMEOUT)
          .orThrow();
    }
    return new QemuGuest(imageDirectory);
  }

  private static void writeScript(Path directory, String name) {
    try {
      Files.createDirectories(directory);
      Files.write(directory.resolve(name), TestBedDirectory.scriptOnClassPath(name));
    } catch (IOException e) {
      throw new TestBedException("cannot write %s to %s: %s".formatted(name, directory, e), e);
    }
  }

  /**
   * Boots the guest, runs a program and powers off when the program exits.
   *
   * @param timeout the time after which the guest is powered off unconditionally
   * @param classPath the program's Java class path
   * @param program the JVM options, main class and arguments, none of which may contain spaces
   */
  public Instance run(Duration timeout, String classPath, List<String> program) {
    List<String> command = new ArrayList<>();
    command.addAll(
        List.of("sh", directory.resolveSibling(BOOT_SCRIPT).toString(), directory.toString()));
    command.addAll(List.of(Long.toString(timeout.toSeconds()), classPath));
    command.addAll(program);
    try {
      return new Instance(Command.of(command).processBuilder().redirectErrorStream(true).start());
    } catch (IOException e) {
      throw new TestBedException("cannot start the guest: " + e.getMessage(), e);
    }
  }

  /** A running guest. */
  public static final class Instance implements AutoCloseable {
    private final Process process;
    private final BufferedReader output;

    private Instance(Process process) {
      this.process = process;
      this.output = process.inputReader();
    }

    /**
     * Returns the guest's console output, including kernel messages. The stream ends when the guest
     * powers off.
     */
    public Stream<String> lines() {
      return output.lines();
    }

    /** Powers off the guest. */
    @Override
    public void close() {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
