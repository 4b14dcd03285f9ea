package dev.skep.cli.command.manifest;

import dev.skep.api.Bytes;
import dev.skep.cli.command.base.CliException;
import dev.skep.manifests.input.ClientPaths;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.interpolate.DotEnvFiles;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.kinds.ManifestFile;
import dev.skep.manifests.kinds.ManifestFilter;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.yaml.Limits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Reads the files in a directory that the {@link ManifestFilter} selects. */
final class ManifestDirectory {

  private ManifestDirectory() {}

  /**
   * Reads the manifests in a directory, sorted by path.
   *
   * @param name the directory as the user specified it
   * @param directory the absolute path of the directory
   * @param recursive whether to include subdirectories; hidden ones are always skipped
   * @param environment provides the {@code .env} files, which can set {@code COMPOSE_FILE}
   * @throws CliException if the directory cannot be read or contains no manifests
   */
  static List<ManifestFile> read(
      String name, Path directory, boolean recursive, Environment environment) {
    ManifestFilter filter = filter(name, directory);
    List<ManifestFile> files = new ArrayList<>();
    find(
            name,
            directory,
            recursive,
            filter,
            path -> filter.accepts(path) || filter.acceptsDotEnv(path))
        .forEach((path, localName) -> {
          String displayName = localName.replace(path.getFileSystem().getSeparator(), "/");
          if (path.endsWith(DotEnvFiles.NAME)) {
            String unix = ClientPaths.toUnix(path);
            Path relative = directory.normalize().relativize(path);
            List<String> listed =
                ManifestFiles.listedFiles(
                        environment.dotEnv(UnixPath.parent(unix), _ -> {}), directory)
                    .stream()
                    .filter(file -> !filter.ignores(relative.resolveSibling(file)))
                    .toList();
            if (!listed.isEmpty()) {
              files.add(ManifestFile.fileList(displayName, unix, listed));
            }
          } else if (files.size() <= ApplySetReader.MAX_CANDIDATES) {
            files.add(candidate(displayName, path));
          }
        });
    if (files.isEmpty()) {
      throw CliException.failed(
          name
              + " contains no .yml or .yaml files"
              + (recursive ? "" : "; use -R to include subdirectories"));
    }
    return files;
  }

  /** Leaves a large or unreadable file to the reader, which rejects it unless it is content. */
  private static ManifestFile candidate(String name, Path file) {
    String path = ClientPaths.toUnix(file);
    try {
      Bytes content = ReferencedFiles.onDisk(file.getFileSystem()).read(path, Limits.MAX_BYTES);
      return ManifestFiles.manifest(name, content.toArray(), file, false);
    } catch (IOException e) {
      return ManifestFile.unreadable(
          name,
          path,
          "cannot be read: %s; to skip it, list it in .skepignore"
              .formatted(Files.isReadable(file) ? e.getMessage() : "permission denied"));
    }
  }

  /**
   * Returns the display names of the manifests in a directory, by absolute path.
   *
   * @throws CliException if the directory cannot be read
   */
  static SortedMap<Path, String> find(String name, Path directory, boolean recursive) {
    ManifestFilter filter = filter(name, directory);
    return find(name, directory, recursive, filter, filter::accepts);
  }

  /** Like {@link #find}, for the files that are skipped only because of their extensions. */
  static SortedMap<Path, String> findOthers(String name, Path directory, boolean recursive) {
    ManifestFilter filter = filter(name, directory);
    return find(
        name, directory, recursive, filter, path -> filter.includes(path) && !filter.accepts(path));
  }

  /** Returns the selected files, and the subdirectories that cannot be searched. */
  private static SortedMap<Path, String> find(
      String name,
      Path directory,
      boolean recursive,
      ManifestFilter filter,
      Predicate<Path> selected) {
    SortedMap<Path, String> manifests = new TreeMap<>();
    Path shown = directory.getFileSystem().getPath(name);
    var visitor =
        new SimpleFileVisitor<Path>() {
          @Override
          public FileVisitResult preVisitDirectory(Path path, BasicFileAttributes attributes) {
            return path.equals(directory) || filter.includes(directory.relativize(path))
                ? FileVisitResult.CONTINUE
                : FileVisitResult.SKIP_SUBTREE;
          }

          @Override
          public FileVisitResult visitFile(Path path, BasicFileAttributes attributes) {
            return addIf(
                selected.test(directory.relativize(path)) && Files.isRegularFile(path), path);
          }

          @Override
          public FileVisitResult visitFileFailed(Path path, IOException failure)
              throws IOException {
            if (path.equals(directory)) {
              throw failure;
            }
            return addIf(filter.includes(directory.relativize(path)), path);
          }

          private FileVisitResult addIf(boolean condition, Path path) {
            if (condition) {
              manifests.put(
                  path.normalize(),
                  shown.resolve(directory.relativize(path)).normalize().toString());
            }
            return FileVisitResult.CONTINUE;
          }
        };
    try {
      Files.walkFileTree(directory, Set.of(), recursive ? ManifestFilter.MAX_DEPTH : 1, visitor);
    } catch (IOException e) {
      throw CliException.failed("open " + name + ": " + e.getMessage());
    }
    return manifests;
  }

  private static ManifestFilter filter(String name, Path directory) {
    Path file = directory.resolve(ManifestFilter.IGNORE_FILE);
    String displayName =
        directory.getFileSystem().getPath(name, ManifestFilter.IGNORE_FILE).normalize().toString();
    byte[] content = Files.exists(file) ? ManifestFiles.readFile(displayName, file) : new byte[0];
    try {
      return ManifestFilter.parse(displayName, new String(content, StandardCharsets.UTF_8));
    } catch (InvalidValueException e) {
      throw CliException.failed(e.problem());
    }
  }
}
