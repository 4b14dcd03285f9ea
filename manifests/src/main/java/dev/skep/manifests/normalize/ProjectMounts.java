package dev.skep.manifests.normalize;

import dev.skep.api.Bytes;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.value.FileArchive;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.tree.Problems;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * Replaces the bind mounts of relative paths, which do not exist on the nodes, with secrets. Each
 * source becomes one secret of the stack that contains a {@link FileArchive}.
 */
public final class ProjectMounts {
  /** Maximum number of different sources in a stack. This limits the cost of compressing them. */
  static final int MAX_SOURCES = 100;

  private static final String SERVICES = "services";
  private static final String VOLUMES = "volumes";
  private static final String SECRETS = "secrets";
  private static final String SOURCE = "source";
  private static final String TARGET = "target";

  private final Mapping file;
  private final String stack;
  private final String directory;
  private final InlineFiles files;
  private final Problems problems;
  private final LinkedHashMap<String, Entry> secrets;

  /** The key of each source's secret, or empty if the source cannot be read. */
  private final Map<String, Optional<String>> keys = new HashMap<>();

  /** The memory that a copy of each source occupies on a node, in bytes. */
  private final Map<String, Long> memory = new HashMap<>();

  private ProjectMounts(
      Mapping file, String stack, String directory, InlineFiles files, Problems problems) {
    this.file = file;
    this.stack = stack;
    this.directory = directory;
    this.files = files;
    this.problems = problems;
    secrets = new LinkedHashMap<>(file.mappingOrEmpty(SECRETS).entries());
  }

  /**
   * Makes each source that was written as a relative path relative to the project directory. The
   * result distinguishes these sources from paths on the nodes, even after it is printed.
   *
   * @param file the merged file in long syntax
   * @param directory the absolute project directory
   */
  public static Mapping relativize(Mapping file, String directory) {
    return file.mapValues(SERVICES, (_, service) -> relativizeService(service, directory));
  }

  /**
   * Returns the absolute paths of the sources that were written as relative paths.
   *
   * @param file the merged file in long syntax
   */
  public static List<String> sources(Mapping file) {
    return file.mappingOrEmpty(SERVICES).fields().values().stream()
        .flatMap(service -> service.at(VOLUMES).items().stream())
        .filter(mount ->
            isBind(mount)
                && mount.at(SOURCE) instanceof Scalar source
                && ServiceMounts.wasRelative(source))
        .map(mount -> UnixPath.clean(mount.at(SOURCE).text()))
        .toList();
  }

  private static Mapping relativizeService(Mapping service, String directory) {
    if (!(service.at(VOLUMES) instanceof Sequence mounts)) {
      return service;
    }
    return service.with(
        VOLUMES,
        mounts.mapItems(mount ->
            mount instanceof Mapping bind
                    && isBind(bind)
                    && bind.at(SOURCE) instanceof Scalar source
                    && ServiceMounts.wasRelative(source)
                ? bind.with(
                    SOURCE,
                    new Scalar(
                        source.position(),
                        source.type(),
                        UnixPath.relativize(directory, source.text()),
                        source.sourceText()))
                : mount));
  }

  /**
   * Returns the file with a secret in place of each relative bind mount. Reports an error for a
   * mount that is writable or whose source cannot be sent.
   *
   * @param file a {@linkplain #relativize relativized} file whose jobs are services
   * @param directory the absolute project directory
   * @param files reads the sources, and receives the content of the secrets
   */
  public static Mapping expand(
      Mapping file, String stack, String directory, InlineFiles files, Problems problems) {
    ProjectMounts mounts = new ProjectMounts(file, stack, directory, files, problems);
    file.mappingOrEmpty(VOLUMES).fields().values().forEach(mounts::checkDevice);
    Mapping expanded = file.mapValues(SERVICES, (_, service) -> mounts.expandService(service));
    return mounts.keys.isEmpty()
        ? expanded
        : expanded.with(SECRETS, new Mapping(file.positionOf(SECRETS), mounts.secrets));
  }

  /**
   * Warns about bind mounts whose source is in the client's working or home directory, because it
   * is not sent although it is likely a file of the project.
   *
   * @param variables the variables that the files reference
   */
  public static void warnAboutClientPaths(
      Mapping file, Map<String, String> variables, Problems problems) {
    for (Tree service : file.mappingOrEmpty(SERVICES).fields().values()) {
      for (Tree mount : service.at(VOLUMES).items()) {
        String source = mount.at(SOURCE).text();
        Stream.of("PWD", "HOME")
            .filter(name -> isBind(mount) && variables.getOrDefault(name, "").length() > 1)
            .filter(name -> UnixPath.isWithin(source, variables.getOrDefault(name, "")))
            .findFirst()
            .ifPresent(name ->
                problems.warning(
                    mount.position(),
                    ("%s is based on your $%s, but is not sent with the stack, so a task cannot start"
                            + " on a node that does not have this path; use a relative path with"
                            + " ':ro', or a named volume")
                        .formatted(source, name)));
      }
    }
  }

  /** Docker Compose resolves the path against the project, and the engine against its own root. */
  private void checkDevice(Tree volume) {
    Tree options = volume.at("driver_opts");
    Tree device = options.at("device");
    List<String> flags = List.of(options.at("o").text().split(","));
    if (List.of("", VolumeOptions.LOCAL).contains(volume.at("driver").text())
        && (flags.contains("bind") || flags.contains("rbind"))
        && device.isPresent()
        && !device.text().startsWith("/")
        && !device.text().startsWith(Placeholder.OPEN)) {
      problems.error(
          device.position(),
          "the volume binds the relative path %s, but the project directory is not on the nodes; remove 'driver_opts', or use an absolute path on the node"
              .formatted(device.text()));
    }
  }

  private static boolean isBind(Tree mount) {
    return mount.at("type").text().equals("bind");
  }

  private static boolean isRelative(Tree mount) {
    return isBind(mount) && mount.at(SOURCE).text().startsWith(".");
  }

  private Mapping expandService(Mapping service) {
    if (service.at(VOLUMES).items().stream().noneMatch(ProjectMounts::isRelative)) {
      return service;
    }
    List<Tree> others = new ArrayList<>();
    List<Tree> references = new ArrayList<>(service.at(SECRETS).items());
    long total = 0;
    for (Mapping mount : service.mappings(VOLUMES)) {
      if (!isRelative(mount)) {
        others.add(mount);
      } else if (isValid(service, mount)) {
        Position at = mount.position();
        keys.computeIfAbsent(mount.text(SOURCE), _ -> addSecret(mount))
            .ifPresent(key ->
                references.add(
                    Mapping.empty(at)
                        .with(SOURCE, Scalar.text(at, key))
                        .with(TARGET, Scalar.text(at, targetOf(mount)))));
        total += memory.getOrDefault(mount.text(SOURCE), 0L);
      }
    }
    Position at = service.positionOf(VOLUMES);
    FileArchive.validateTaskMemory(total).ifPresent(problem -> problems.error(at, problem));
    return service
        .with(VOLUMES, new Sequence(at, others))
        .with(SECRETS, new Sequence(at, references));
  }

  private static String targetOf(Tree mount) {
    return UnixPath.clean(mount.at(TARGET).text());
  }

  private boolean isValid(Mapping service, Mapping mount) {
    String target = mount.text(TARGET);
    if (!target.startsWith("/") || targetOf(mount).equals("/")) {
      problems.error(
          mount.position(), "mount target '" + target + "' must be an absolute path other than /");
    } else if ((mount.text(SOURCE) + target).contains(Placeholder.OPEN)) {
      problems.error(
          mount.position(),
          "a relative bind mount cannot have placeholders; use fixed paths, or an absolute source");
    } else if (targets(service).stream().filter(targetOf(mount)::equals).count() > 1) {
      problems.error(
          mount.position(), "duplicate mount target '" + target + "'; remove one of the mounts");
    } else if (!mount.text("read_only").equals("true")) {
      problems.error(mount.position(), describeWritable(mount));
    } else {
      return true;
    }
    return false;
  }

  /** Returns the paths of a service's mounts, except for secrets, which are checked later. */
  private static List<String> targets(Mapping service) {
    List<String> targets = new ArrayList<>();
    service.at(VOLUMES).items().forEach(mount -> targets.add(targetOf(mount)));
    service.at("configs").items().forEach(config -> targets.add(targetOf(config)));
    for (Tree tmpfs : service.at("tmpfs").items()) {
      targets.add(UnixPath.clean(tmpfs.text().split(":", 2)[0]));
    }
    return targets;
  }

  private String describeWritable(Mapping mount) {
    String source = writtenSource(mount);
    String alternative =
        files.isFile(pathOf(mount))
            ? "configure the application to keep the file in a directory, and mount a named volume"
                + " at that directory. A volume cannot replace a single file"
            : suggestVolume(mount, "");
    return ("the relative bind mount %s is writable, but the project directory is not on the nodes."
            + " If the container only reads it, write '- %s:%s:ro' to send it with the stack. If"
            + " the container stores data there, %s")
        .formatted(source, source, mount.text(TARGET), alternative);
  }

  private String pathOf(Mapping mount) {
    return UnixPath.clean(directory + "/" + mount.text(SOURCE));
  }

  private String suggestVolume(Mapping mount, String options) {
    String name = slug(mount.text(SOURCE));
    while (name.length() < 2 || file.mappingOrEmpty(VOLUMES).get(name).isPresent()) {
      name = name.isEmpty() ? "data" : name + "-data";
    }
    return ("write '- %s:%s%s' and add '%s:' to the top-level 'volumes'. A new volume does not"
            + " have the files of %s")
        .formatted(name, mount.text(TARGET), options, name, writtenSource(mount));
  }

  /** Returns the source as it is in its own file, in a form that the short syntax accepts. */
  private static String writtenSource(Mapping mount) {
    String written = ((Scalar) mount.at(SOURCE)).sourceText();
    return written.startsWith(".") ? written : "./" + written;
  }

  private static String slug(String path) {
    return path.replaceAll("[^a-zA-Z0-9]+", "-").replaceAll("^-|-$", "");
  }

  private Optional<String> addSecret(Mapping mount) {
    Position at = mount.position();
    String source = mount.text(SOURCE);
    String key = keyOf(source);
    String failure = "cannot send " + writtenSource(mount) + " with the stack: ";
    String path = pathOf(mount);
    try {
      if (keys.size() >= MAX_SOURCES) {
        throw new IOException(
            "a stack can mount at most %s relative paths; mount their directories instead"
                .formatted(MAX_SOURCES));
      } else if (secrets.containsKey(key)) {
        throw new IOException("the name of its secret, '" + key + "', is in use; rename the path");
      }
      Bytes archive = files.archive(path, UnixPath.commonAncestor(directory, path));
      memory.put(source, FileArchive.decode(archive).memoryBytes());
      Scalar content = Scalar.text(at, "(archive of " + source + ")");
      files.put(
          content.text(), new InlineFiles.InlineContent("file", content, Optional.of(archive)));
      Mapping labels = Mapping.empty(at).with(FileArchive.LABEL, Scalar.text(at, source));
      secrets.put(
          key, new Entry(at, Mapping.empty(at).with("file", content).with("labels", labels)));
      return Optional.of(key);
    } catch (NoSuchFileException e) {
      problems.error(
          at,
          "%s%s does not exist; create it or correct the path. If another container stores data there, %s"
              .formatted(failure, path, suggestVolume(mount, ":ro")));
    } catch (IOException e) {
      problems.error(at, failure + e.getMessage());
    }
    return Optional.empty();
  }

  /**
   * Returns a key such as {@code files-nginx-conf-5d41402a}. It depends only on the relative path,
   * so each copy of the project updates the same secret. A long key keeps its end.
   */
  private String keyOf(String source) {
    CRC32 checksum = new CRC32();
    checksum.update(source.getBytes(StandardCharsets.UTF_8));
    String key = slug("files/%s/%08x".formatted(source, checksum.getValue()));
    int excess = stack.length() + 1 + key.length() - NameRules.MAX_FILE_NAME_LENGTH;
    return key.substring(Math.clamp(excess, 0, key.length() - 1));
  }
}
