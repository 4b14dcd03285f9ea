package dev.skep.cli.command.manifest;

import dev.skep.api.value.SourceLocation;
import dev.skep.manifests.input.ClientPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the {@linkplain SourceLocation location} of a file, which is the same in every checkout of
 * a Git repository. It reads Git's files directly, because the client may not have Git.
 */
final class Checkouts {
  /** Maximum number of local clones to follow to their remote, which could form a cycle. */
  private static final int MAX_CLONES = 5;

  private static final Pattern REMOTE = Pattern.compile("\\[remote \"(.*)\"]");
  private static final Pattern URL = Pattern.compile("url\\s*=\\s*\"?(.+?)\"?");
  private static final Pattern NETWORK_ADDRESS = Pattern.compile("(?!file://)[^/\\\\]{2,}:.*");

  private Checkouts() {}

  /** Returns the location of a file or directory, given its absolute path. */
  static String locationOf(Path path) {
    try {
      // A link such as 'current' keeps its name, as long as it leads to no repository.
      return inRepository(Files.isDirectory(path) ? path.toRealPath() : realFile(path), MAX_CLONES)
          .orElseGet(() -> ClientPaths.toUnix(path));
    } catch (IOException | InvalidPathException _) {
      // The files are accepted even if their repository cannot be read.
      return ClientPaths.toUnix(path);
    }
  }

  private static Path realFile(Path file) throws IOException {
    return file.resolveSibling("").toRealPath().resolve(file.getFileName());
  }

  private static Optional<String> inRepository(Path path, int clones) throws IOException {
    for (Path top = path; top != null; top = top.getParent()) {
      if (Files.exists(top.resolve(".git"))) {
        String relative =
            top.relativize(path).toString().replace(path.getFileSystem().getSeparator(), "/");
        return Optional.of(SourceLocation.resolve(repositoryOf(top, clones), relative));
      }
    }
    return Optional.empty();
  }

  private static String repositoryOf(Path top, int clones) throws IOException {
    Path git = gitDirectory(top);
    Path main = git.endsWith(".git") ? git.resolveSibling("") : top;
    String url = remoteUrl(git.resolve("config"));
    if (NETWORK_ADDRESS.matcher(url).matches()) {
      return SourceLocation.ofRepository(url);
    } else if (url.isEmpty() || clones == 0) {
      return ClientPaths.toUnix(main);
    }
    Path remote =
        main.resolve(url.replaceFirst("^file://", "").replaceFirst("/\\.git/?$", "")).normalize();
    return Files.exists(remote.resolve(".git"))
        ? repositoryOf(remote.toRealPath(), clones - 1)
        : ClientPaths.toUnix(remote);
  }

  /** In a worktree or a submodule, {@code .git} is a file that names the directory. */
  private static Path gitDirectory(Path top) throws IOException {
    Path git = top.resolve(".git");
    if (Files.isRegularFile(git)) {
      git = top.resolve(Files.readString(git).replaceFirst("^gitdir:", "").strip());
    }
    Path common = git.resolve("commondir");
    return (Files.exists(common) ? git.resolve(Files.readString(common).strip()) : git)
        .toRealPath();
  }

  /** Returns the URL of {@code origin} or else of the first remote, or an empty string. */
  private static String remoteUrl(Path config) throws IOException {
    Map<String, String> urls = new LinkedHashMap<>();
    String remote = "";
    for (String line : Files.readAllLines(config)) {
      Matcher section = REMOTE.matcher(line.strip());
      Matcher url = URL.matcher(line.strip());
      if (line.strip().startsWith("[")) {
        remote = section.matches() ? section.group(1) : "";
      } else if (!remote.isEmpty() && url.matches()) {
        urls.putIfAbsent(remote, url.group(1));
      }
    }
    return urls.getOrDefault("origin", urls.values().stream().findFirst().orElse(""));
  }
}
