package dev.skep.server.leader.git;

import dev.skep.api.Bytes;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.interpolate.DotEnvFiles;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.kinds.ComposeFiles;
import dev.skep.manifests.kinds.DamagedManifests;
import dev.skep.manifests.kinds.ManifestFile;
import dev.skep.manifests.kinds.ManifestFilter;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.yaml.Limits;
import dev.skep.server.leader.git.Checkout.Listed;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads the manifests of a source from a checkout, like {@code skep apply -R} in a fresh clone with
 * only the source's variables and the repository's {@code .env} files. Invalid content never causes
 * an exception.
 */
public record SourceManifests(GitSourceSpec spec, Checkout checkout) {
  /** The imaginary directory that contains the clone. The parser needs absolute paths. */
  private static final String MOUNT_POINT = "/.skep-checkout/";

  /**
   * The files in the source's directory that are neither hidden nor ignored.
   *
   * @param others the paths of the files that are not read as manifests because of their names
   */
  private record Listing(List<ManifestFile> manifests, List<String> others) {}

  /**
   * Reads the manifests.
   *
   * @param verify whether the commit must have an allowed signature
   * @param prunable the objects that the source prunes unless the commit declares them
   */
  public ReadResult read(boolean verify, Set<ObjectName> prunable) {
    try {
      if (verify) {
        verifySignature();
      }
      Listing listing = list();
      List<ManifestFile> files = listing.manifests();
      if (files.isEmpty()) {
        throw new InvalidValueException(
            "the commit has no .yml or .yaml files in '/"
                + spec.path()
                + "'; check the source's path. Nothing was pruned");
      }
      ReadResult result =
          ApplySetReader.read(files, variables(), new CommitFiles(checkout, root()), options());
      if (!(result instanceof ReadResult.Accepted accepted)) {
        return rejected(result.problems());
      }
      Set<ObjectName> pruned = new HashSet<>(prunable);
      accepted.state().names().forEach(pruned::remove);
      List<Problem> errors =
          Stream.of(
                  emptyFiles(files, accepted),
                  damagedFiles(files, accepted, pruned),
                  misnamedFiles(listing.others(), accepted, pruned))
              .flatMap(problems -> problems)
              .toList();
      return errors.isEmpty() ? accepted : rejected(errors);
    } catch (InvalidValueException e) {
      return rejected(List.of(error(Position.NONE, e.problem())));
    }
  }

  /** Returns the objects that the commit declares, or empty if they cannot be determined. */
  public Optional<Set<ObjectName>> names() {
    try {
      verifySignature();
      List<ManifestFile> files = list().manifests();
      if (files.isEmpty()) {
        return Optional.of(Set.of());
      }
      return ApplySetReader.readNames(
                  files, variables(), new CommitFiles(checkout, root()), options())
              instanceof ReadResult.Accepted accepted
          ? Optional.of(Set.copyOf(accepted.state().names()))
          : Optional.empty();
    } catch (InvalidValueException e) {
      return Optional.empty();
    }
  }

  /** Rewrites the paths in a message so that they are relative to the repository. */
  public static String relativize(String message) {
    return message.replaceAll(Pattern.quote(MOUNT_POINT) + "[^/\\s]*/?", "");
  }

  private Environment variables() {
    return new DotEnvFiles(
        Environment.of(spec.variables()), new CommitFiles(checkout, root()), _ -> {});
  }

  private ReadOptions options() {
    return new ReadOptions(
            "", "", FeatureCheck.ENABLED, Dialect.COMPOSE_SPEC, Set.copyOf(spec.profiles()))
        .withRelativeMounts(spec.relativeMounts());
  }

  private void verifySignature() throws InvalidValueException {
    try {
      Optional<String> problem =
          spec.allowedSigners().isEmpty()
              ? Optional.empty()
              : checkout.findSignatureProblem(spec.allowedSigners());
      if (problem.isPresent()) {
        throw new InvalidValueException(problem.get());
      }
    } catch (IOException e) {
      throw new InvalidValueException("cannot verify the commit's signature: " + e.getMessage());
    }
  }

  /** Returns the directory of the clone, whose name is the default name of a top-level stack. */
  private String root() {
    String url = spec.url().replaceFirst("(/?\\.git)?/*$", "");
    return MOUNT_POINT
        + url.substring(Math.max(url.lastIndexOf('/'), url.lastIndexOf(':')) + 1)
        + "/";
  }

  private Listing list() throws InvalidValueException {
    String prefix = spec.path().isEmpty() ? "" : spec.path() + "/";
    List<Listed> entries;
    try {
      entries = checkout.list(spec.path());
    } catch (NoSuchFileException e) {
      return new Listing(List.of(), List.of());
    } catch (IOException e) {
      throw new InvalidValueException("cannot read '/" + spec.path() + "': " + e.getMessage());
    }
    String ignoreFile = prefix + ManifestFilter.IGNORE_FILE;
    boolean ignores = entries.stream().anyMatch(it -> it.path().equals(ManifestFilter.IGNORE_FILE));
    ManifestFilter filter = ManifestFilter.parse(ignoreFile, ignores ? text(ignoreFile) : "");
    List<ManifestFile> files = new ArrayList<>();
    List<String> others = new ArrayList<>();
    Environment variables = variables();
    // The source's own variables select only the files of its top directory.
    fileList(filter, prefix, DotEnvFiles.NAME, variables, variables).ifPresent(files::add);
    for (Listed entry : entries) {
      String path = prefix + entry.path();
      Path relative = toPath(entry.path());
      if (files.size() > ApplySetReader.MAX_CANDIDATES) {
        break; // The reader reports that there are too many files.
      } else if (filter.accepts(relative)) {
        files.add(candidate(path));
      } else if (filter.includes(relative)) {
        others.add(path);
        findUnreadManifests(filter, entry, path)
            .map(problem ->
                ("cannot read the manifests in '/%s': %s. Nothing was pruned. To skip it, list it in"
                        + " %s, but a source that prunes then removes what was deployed from it")
                    .formatted(path, problem, ignoreFile))
            .ifPresent(error -> files.add(ManifestFile.unreadable(path, root() + path, error)));
      } else if (relative.getNameCount() > 1 && filter.acceptsDotEnv(relative)) {
        fileList(filter, prefix, entry.path(), Inputs.none(), variables).ifPresent(files::add);
      }
    }
    return new Listing(files, others);
  }

  private ManifestFile candidate(String path) {
    try {
      return new ManifestFile(path, text(path), root() + path, false);
    } catch (InvalidValueException e) {
      return ManifestFile.unreadable(path, root() + path, e.problem());
    }
  }

  /**
   * Returns the files that {@code COMPOSE_FILE} lists for the directory of a {@code .env} file.
   *
   * @param overrides the variables that take precedence over the file
   */
  private Optional<ManifestFile> fileList(
      ManifestFilter filter,
      String prefix,
      String dotEnv,
      Environment overrides,
      Environment variables) {
    String path = root() + prefix + dotEnv;
    Environment selected =
        filter.ignores(toPath(dotEnv))
            ? overrides
            : overrides.or(variables.dotEnv(UnixPath.parent(path), _ -> {}));
    List<String> listed =
        ComposeFiles.listed(selected, ":").stream()
            .filter(file -> !filter.ignores(toPath(dotEnv).resolveSibling(toPath(file))))
            .toList();
    return listed.isEmpty()
        ? Optional.empty()
        : Optional.of(ManifestFile.fileList(prefix + dotEnv, path, listed));
  }

  /**
   * Returns why an entry may contain manifests that are not read, and the fix. Skipping them would
   * prune their objects.
   */
  private Optional<String> findUnreadManifests(ManifestFilter filter, Listed entry, String path) {
    try {
      return switch (entry.type()) {
        case FILE -> Optional.empty();
        case SUBMODULE ->
            Optional.of("it is a submodule, which is not supported; commit its files instead");
        case DIRECTORY -> Optional.of("it is nested too deeply; move it up");
        case LINK ->
            linksToManifests(filter, entry, path)
                ? Optional.of("symbolic links to directories are not followed; link each file")
                : Optional.empty();
      };
    } catch (NoSuchFileException e) {
      // The author's checkout may have the target as an ignored or uncommitted directory.
      return Optional.of("the target of the symbolic link is not in the commit; commit the target");
    } catch (IOException e) {
      return Optional.of(
          "the symbolic link cannot be followed (" + e.getMessage() + "); remove the link");
    }
  }

  private boolean linksToManifests(ManifestFilter filter, Listed link, String path)
      throws IOException {
    return checkout.isDirectory(path)
        && checkout.list(path).stream()
            .anyMatch(child -> {
              Path relative = toPath(link.path() + "/" + child.path());
              return child.type() == Listed.Type.FILE
                  ? filter.accepts(relative)
                  : filter.includes(relative);
            });
  }

  /** A daemon without a UTF-8 locale cannot represent every name as a path. */
  private static Path toPath(String path) {
    try {
      return Path.of(path);
    } catch (InvalidPathException e) {
      return Path.of(path.replaceAll("[^ -~]", "?"));
    }
  }

  private String text(String path) throws InvalidValueException {
    ReferencedFiles files = checkout::read;
    return Source.decode(path, files.read("the file", path, Limits.MAX_BYTES).toArray()).text();
  }

  /** Provides the files of a commit under the imaginary directory of the clone. */
  private record CommitFiles(Checkout checkout, String root) implements ReferencedFiles {
    @Override
    public Bytes read(String path, int maxBytes) throws IOException {
      return checkout.read(inRepository(path), maxBytes);
    }

    @Override
    public Bytes archive(String path, String project) throws IOException {
      return checkout.archive(inRepository(path), inRepository(project)).encode();
    }

    @Override
    public String realPath(String path) {
      return UnixPath.resolveExisting(
          path, prefix -> root + checkout.realPath(inRepository(prefix)));
    }

    private String inRepository(String path) throws IOException {
      if (!(path + "/").startsWith(root)) {
        throw Checkout.outside();
      }
      return path.substring(Math.min(root.length(), path.length()));
    }
  }

  /** A failed script or merge can truncate a file, which must not prune its objects. */
  private Stream<Problem> emptyFiles(List<ManifestFile> files, ReadResult.Accepted accepted) {
    // The sources omit the files that are content.
    Set<String> read = accepted.sources().stream().map(Source::name).collect(Collectors.toSet());
    return files.stream()
        .filter(file -> read.contains(file.name()))
        .filter(file -> spec.prune() && !accepted.inputs().files().containsKey(file.path()))
        .filter(file ->
            file.text()
                .lines()
                .map(String::strip)
                .allMatch(line -> line.isEmpty() || line.startsWith("#") || line.equals("---")))
        .map(file ->
            error(
                Position.of(file.name()),
                "the file is empty; to prune its objects, delete the file or list it in .skepignore"));
  }

  /** A damaged manifest in a mounted directory is not read, which must not prune its objects. */
  private Stream<Problem> damagedFiles(
      List<ManifestFile> files, ReadResult.Accepted accepted, Set<ObjectName> pruned) {
    Set<String> objects = pruned.stream().map(ObjectName::toString).collect(Collectors.toSet());
    Environment variables = variables();
    return DamagedManifests.skipped(files, accepted).stream()
        .flatMap(file ->
            DamagedManifests.findObstacle(file, objects, variables, accepted.inputs())
                .map(message -> error(Position.of(file.name()), message))
                .stream());
  }

  /**
   * A file with a name such as {@code stack.ymal} is not read, which must not prune its objects.
   */
  private Stream<Problem> misnamedFiles(
      List<String> paths, ReadResult.Accepted accepted, Set<ObjectName> pruned) {
    return paths.stream()
        .filter(path -> !pruned.isEmpty() && !accepted.inputs().files().containsKey(root() + path))
        .flatMap(path ->
            objectsIn(path).stream()
                .filter(pruned::contains)
                .limit(1)
                .map(object ->
                    error(
                        Position.of(path),
                        ("the file defines %s, but is not read because its name does not end in .yml"
                                + " or .yaml; rename it. To prune its objects, delete the file or list it"
                                + " in .skepignore")
                            .formatted(object))));
  }

  /** Returns the objects that a file would declare if it were read as a manifest. */
  private List<ObjectName> objectsIn(String path) {
    try {
      ManifestFile file = new ManifestFile(path, text(path), root() + path, false);
      return ApplySetReader.probe(file, variables(), options())
          .map(objects -> List.copyOf(objects.names()))
          .orElse(List.of());
    } catch (InvalidValueException e) {
      return List.of();
    }
  }

  private static Problem error(Position at, String message) {
    return new Problem(Problem.Severity.ERROR, at.file(), at.line(), at.column(), message);
  }

  private static ReadResult rejected(List<Problem> problems) {
    return new ReadResult.Rejected(
        problems.stream()
            .map(it ->
                new Problem(
                    it.severity(),
                    relativize(it.file()),
                    it.line(),
                    it.column(),
                    relativize(it.message())))
            .toList(),
        Inputs.none(),
        List.of());
  }
}
