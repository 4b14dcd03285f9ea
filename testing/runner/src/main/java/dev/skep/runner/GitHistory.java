package dev.skep.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Queries the Git repository. It changes neither the index nor any branch. */
record GitHistory(Path root) {
  /** Holds the ID of the tree that passed all unit tests most recently. */
  private static final String LAST_PASSED = "target/last-passed-tree";

  /** Stores the working tree, including new files, as a Git tree, and returns its ID. */
  String workingTree() throws IOException, InterruptedException {
    Path index = Files.createTempFile("skep-index", "");
    try {
      // With a copy of the real index, Git reads only the files that have changed.
      Files.copy(
          root.resolve(git(Map.of(), "rev-parse", "--git-path", "index")),
          index,
          StandardCopyOption.REPLACE_EXISTING,
          StandardCopyOption.COPY_ATTRIBUTES);
      Map<String, String> environment = Map.of("GIT_INDEX_FILE", index.toString());
      git(environment, "add", "--all");
      return git(environment, "write-tree");
    } finally {
      Files.delete(index);
    }
  }

  /** Records that a tree has passed, so that the next change is measured from it. */
  void recordPassed(String tree) throws IOException {
    Files.writeString(root.resolve(LAST_PASSED), tree);
  }

  /**
   * Returns the latest state that is known to pass: the tree of the last successful run, else the
   * commit at which this branch left its upstream branch or main, else the current commit.
   */
  String defaultBase() throws IOException, InterruptedException {
    if (Files.exists(root.resolve(LAST_PASSED))) {
      String tree = Files.readString(root.resolve(LAST_PASSED)).strip();
      if (tryGit("cat-file", "-e", tree).isPresent()) {
        return tree;
      }
    }
    for (String branch : List.of("@{upstream}", "main")) {
      Optional<String> base = tryGit("merge-base", "HEAD", branch);
      if (base.isPresent()) {
        return base.get();
      }
    }
    return "HEAD";
  }

  /**
   * Returns the name of a base for users.
   *
   * @throws IllegalArgumentException if there is no such revision
   */
  String describe(String base) throws IOException, InterruptedException {
    String type =
        tryGit("cat-file", "-t", base)
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "unknown revision '" + base + "': use a commit or a branch"));
    return type.equals("tree") ? "the last pass" : git(Map.of(), "rev-parse", "--short", base);
  }

  /** Returns the paths that differ between two trees or commits. A renamed file has two. */
  List<String> changedFiles(String from, String to) throws IOException, InterruptedException {
    String paths = git(Map.of(), "diff", "--name-only", "--no-renames", "-z", from, to, "--");
    return Stream.of(paths.split("\0")).filter(path -> !path.isEmpty()).toList();
  }

  /** Returns the paths in the working tree that have changed in a period before the last commit. */
  List<String> recentlyChangedFiles(Duration period) throws IOException, InterruptedException {
    List<Long> times = commitTimes();
    long start = times.getFirst() - period.toSeconds();
    long recent = times.stream().takeWhile(time -> time > start).count();
    String emptyTree = git(Map.of(), "hash-object", "-t", "tree", "/dev/null");
    return changedFiles(recent == times.size() ? emptyTree : "HEAD~" + recent, workingTree());
  }

  /** Returns the commit time of each commit of this branch, in seconds since the epoch. */
  List<Long> commitTimes() throws IOException, InterruptedException {
    return git(Map.of(), "log", "--first-parent", "--format=%ct")
        .lines()
        .map(Long::valueOf)
        .toList();
  }

  boolean isShallow() throws IOException, InterruptedException {
    return git(Map.of(), "rev-parse", "--is-shallow-repository").equals("true");
  }

  private Optional<String> tryGit(String... arguments) throws InterruptedException {
    try {
      return Optional.of(git(Map.of(), arguments));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private String git(Map<String, String> environment, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("git"));
    command.addAll(List.of(arguments));
    Path errors = Files.createTempFile("skep-git", "");
    try {
      ProcessBuilder builder =
          new ProcessBuilder(command).directory(root.toFile()).redirectError(errors.toFile());
      builder.environment().putAll(environment);
      Process process = builder.start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
      if (process.waitFor() != 0) {
        throw new IOException(
            String.join(" ", command) + " failed: " + Files.readString(errors).strip());
      }
      return output;
    } finally {
      Files.delete(errors);
    }
  }
}
