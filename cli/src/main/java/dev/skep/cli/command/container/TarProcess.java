package dev.skep.cli.command.container;

import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.platform.ClientPlatform;
import dev.skep.cli.platform.Executables;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates and extracts archives with the {@code tar} command, which preserves links, modes and
 * timestamps. {@link #pack} and {@link #unpackAs} require GNU tar.
 */
final class TarProcess {
  private TarProcess() {}

  /** Consumes the archive that {@code tar} writes. */
  interface ArchiveConsumer {
    void read(InputStream archive) throws IOException;
  }

  /**
   * Archives a file or a directory tree. The entries are owned by root.
   *
   * @param entryName the name of the top-level entry in the archive
   */
  static void pack(Path file, String entryName, ArchiveConsumer reader) throws IOException {
    Path absolute = file.toAbsolutePath().normalize();
    Path directory = absolute.getParent() == null ? absolute : absolute.getParent();
    Path name = absolute.getParent() == null ? Path.of(".") : absolute.getFileName();
    Process tar =
        start(
            directory,
            "-c",
            "--owner=0",
            "--group=0",
            "--numeric-owner",
            renameOption(entryName),
            "--",
            name.toString());
    reader.read(tar.getInputStream());
    awaitExit(tar);
  }

  /**
   * Extracts one file or directory tree into a directory. The archive is not trusted, so the files
   * are owned by the current user and lose their setuid and setgid bits.
   *
   * @param name the top-level entry to extract; if it is empty, {@code .} or {@code ..}, the whole
   *     archive is extracted
   */
  static void unpack(InputStream archive, Path directory, String name) throws IOException {
    unpack(archive, directory, selectsAll(name) ? List.of() : List.of("--", name));
  }

  /** Returns whether a name refers to a whole archive instead of a top-level entry. */
  static boolean selectsAll(String name) {
    return name.isEmpty() || name.equals(".") || name.equals("..");
  }

  /**
   * Extracts an archive like {@link #unpack}, but renames its top-level entry.
   *
   * @param entryName the new name of the top-level entry
   */
  static void unpackAs(InputStream archive, Path directory, String entryName) throws IOException {
    unpack(archive, directory, List.of(renameOption(entryName)));
  }

  private static void unpack(InputStream archive, Path directory, List<String> extraArguments)
      throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of("-x", "--no-same-owner", "--no-same-permissions"));
    arguments.addAll(extraArguments);
    Process tar = start(directory, arguments.toArray(String[]::new));
    try (OutputStream in = tar.getOutputStream()) {
      try {
        archive.transferTo(in);
      } catch (DaemonException e) {
        // Otherwise, tar would report a truncated archive when its input is closed.
        tar.destroyForcibly().onExit().join();
        throw e;
      }
    } catch (IOException e) {
      awaitExit(tar); // If tar has failed, that is the cause.
      throw e;
    }
    awaitExit(tar);
  }

  /**
   * Returns the {@code tar} option that replaces the first path element of every entry. Symbolic
   * link targets are left unchanged.
   */
  static String renameOption(String name) {
    return "--transform=flags=rh;s,^[^/]*," + name.replaceAll("([\\\\&,])", "\\\\$1") + ",";
  }

  private static Process start(Path directory, String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Executables.find("tar", ClientPlatform.current().normalize(System.getenv())),
                "-f",
                "-"));
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command)
        .directory(directory.toFile())
        .redirectError(Redirect.INHERIT)
        .start();
  }

  private static void awaitExit(Process tar) {
    try {
      if (tar.waitFor() != 0) {
        throw CliException.failed("tar failed; see its output above");
      }
    } catch (InterruptedException e) {
      tar.destroy();
      Thread.currentThread().interrupt();
      throw CliException.failed("interrupted");
    }
  }
}
