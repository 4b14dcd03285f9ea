package dev.skep.manifests.normalize;

import dev.skep.api.Bytes;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec.FileReference;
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
import dev.skep.manifests.validate.Fingerprint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * Replaces the bind mounts of relative paths, which do not exist on the nodes, with secrets. Each
 * source becomes one secret of the stack that contains a {@link FileArchive}.
 *
 * <p>A source that any service writes to also becomes a volume. Each of its mounts then refers to
 * the volume, and the secret is the initial content of a directory, or the version of a {@linkplain
 * dev.skep.api.model.WritableFiles single file}.
 */
public final class ProjectMounts {
  /** Maximum number of different sources in a stack. This limits the cost of compressing them. */
  static final int MAX_SOURCES = 100;

  private static final String SERVICES = "services";
  private static final String VOLUMES = "volumes";
  private static final String SECRETS = "secrets";
  private static final String SOURCE = "source";
  private static final String TARGET = "target";
  private static final String EXTENSION = "x-skep";
  private static final String MODE = "relative_mounts";
  private static final String VOLUME = "volume";
  private static final Pattern NUMERIC_USER = Pattern.compile("(\\d{1,9})(?::(\\d{1,9}))?");

  private final Mapping file;
  private final String stack;
  private final String directory;
  private final InlineFiles files;
  private final Problems problems;
  private final LinkedHashMap<String, Entry> secrets;
  private final ProjectVolumes volumes;

  /**
   * The {@code user} values of the services that write to each source, for writable sources only.
   */
  private final Map<String, Set<String>> writers = new HashMap<>();

  /** The settings that determine the users of all containers that mount each source. */
  private final Map<String, Set<List<String>>> identities = new HashMap<>();

  /** The sources that a service mounts which is not global. */
  private final Set<String> pinned = new HashSet<>();

  /** The writable sources that have been read and are single files. */
  private final Set<String> singleFiles = new HashSet<>();

  /** The key of each source's secret, or empty if the source cannot be read. */
  private final Map<String, Optional<String>> keys = new TreeMap<>();

  /** Caches the absolute path of each source, because each mount is compared with all sources. */
  private final Map<String, String> paths = new HashMap<>();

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
    volumes = new ProjectVolumes(file.mappingOrEmpty(VOLUMES), stack);
    for (Tree service : file.at(SERVICES).fields().values()) {
      List<String> identity =
          Stream.of("image", "build", "user").map(key -> Fingerprint.of(service.at(key))).toList();
      for (Tree mount :
          service.at(VOLUMES).items().stream().filter(ProjectMounts::isRelative).toList()) {
        String source = mount.at(SOURCE).text();
        identities.computeIfAbsent(source, _ -> new HashSet<>()).add(identity);
        if (!ProjectVolumes.isGlobal(service)) {
          pinned.add(source);
        }
        if (isWritable(mount)) {
          writers.computeIfAbsent(source, _ -> new HashSet<>()).add(service.at("user").text());
        }
      }
    }
  }

  /**
   * Returns the file with the given top-level {@code x-skep.relative_mounts}, unless that is empty.
   */
  public static Mapping withMode(Mapping file, String mode) {
    return mode.isEmpty()
        ? file
        : file.with(
            EXTENSION,
            file.mappingOrEmpty(EXTENSION).with(MODE, Scalar.text(file.position(), mode)));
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
   * Returns the file with a secret or volume in place of each relative bind mount. Reports an error
   * for a mount that would lose its meaning or whose source cannot be sent.
   *
   * @param file a {@linkplain #relativize relativized} file whose jobs are services
   * @param directory the absolute project directory
   * @param files reads the sources, and receives the content of the secrets
   */
  public static Mapping expand(
      Mapping file, String stack, String directory, InlineFiles files, Problems problems) {
    ProjectMounts mounts = new ProjectMounts(file, stack, directory, files, problems);
    file.mappingOrEmpty(VOLUMES).fields().values().forEach(mounts::checkDevice);
    Mapping expanded =
        mounts.withoutMode().mapValues(SERVICES, (_, service) -> mounts.expandService(service));
    file.at(SERVICES).fields().values().forEach(mounts::checkNesting);
    mounts.checkLinks();
    return mounts.keys.isEmpty()
        ? expanded
        : expanded
            .with(SECRETS, new Mapping(file.positionOf(SECRETS), mounts.secrets))
            .with(VOLUMES, mounts.volumes.toMapping(file.positionOf(VOLUMES)));
  }

  private Mapping withoutMode() {
    Mapping extension = file.mappingOrEmpty(EXTENSION);
    if (extension.get(MODE).isEmpty()) {
      return file;
    } else if (!extension.text(MODE).equals(VOLUME)) {
      problems.error(extension.positionOf(MODE), "'" + MODE + "' must be volume");
    }
    Mapping rest = extension.without(MODE);
    return rest.isPresent() ? file.with(EXTENSION, rest) : file.without(EXTENSION);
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
                            + " on a node that does not have this path; use a relative path, or a"
                            + " named volume")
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

  private static boolean isWritable(Tree mount) {
    return !mount.at("read_only").text().equals("true");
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
        String source = mount.text(SOURCE);
        keys.computeIfAbsent(source, _ -> addSecret(mount))
            .ifPresent(key -> {
              references.add(secretReference(key, mount));
              if (writers.containsKey(source)) {
                others.add(
                    singleFiles.contains(source)
                        ? fileMount(service, mount)
                        : directoryMount(service, mount));
              }
            });
        total += memory.getOrDefault(source, 0L);
      }
    }
    Position at = service.positionOf(VOLUMES);
    FileArchive.validateTaskMemory(total).ifPresent(problem -> problems.error(at, problem));
    return service
        .with(VOLUMES, new Sequence(at, others))
        .with(SECRETS, new Sequence(at, references));
  }

  /** Any task can be the one that fills a volume, so all references select the same owners. */
  private Mapping secretReference(String key, Mapping mount) {
    Position at = mount.position();
    Mapping reference =
        Mapping.empty(at)
            .with(SOURCE, Scalar.text(at, key))
            .with(TARGET, Scalar.text(at, targetOf(mount)));
    Set<String> users = writers.getOrDefault(mount.text(SOURCE), Set.of());
    if (!users.isEmpty() && identities.getOrDefault(mount.text(SOURCE), Set.of()).size() == 1) {
      reference = reference.with("mode", Scalar.integer(at, FileReference.USER_WRITABLE));
    }
    Matcher user = NUMERIC_USER.matcher(users.size() == 1 ? users.iterator().next() : "");
    return user.matches()
        ? reference
            .with("uid", Scalar.text(at, user.group(1)))
            .with("gid", Scalar.text(at, Objects.requireNonNullElse(user.group(2), "0")))
        : reference;
  }

  private Mapping directoryMount(Mapping service, Mapping bind) {
    if (ProjectVolumes.isGlobal(service) && pinned.contains(bind.text(SOURCE))) {
      problems.error(
          bind.position(),
          writtenSource(bind)
              + " becomes a volume on one node, which global replicas cannot share with the other services; add ':ro' to all of its mounts if they only read it, or use a network volume");
    }
    String key = volumes.declare(keyOf("", bind.text(SOURCE)), bind.position());
    return volumeMount(bind, key, Mapping.empty(bind.position()));
  }

  private Mapping fileMount(Mapping service, Mapping bind) {
    Position at = bind.position();
    String key = keyOf("", bind.text(SOURCE));
    if (volumes.splitsFile(key, service)) {
      problems.warning(
          at,
          writtenSource(bind)
              + " is writable, so each replica keeps its own copy, and does not see the writes of the others; add ':ro' to all of its mounts if they only read it");
    }
    return volumeMount(
        bind,
        volumes.ofFile(key, service, at),
        Mapping.empty(at).with("subpath", Scalar.text(at, key)));
  }

  /** Like the bind mount that it replaces, the volume hides the image's files. */
  private static Mapping volumeMount(Mapping bind, String key, Mapping options) {
    Position at = bind.position();
    return bind.without("bind")
        .with("type", Scalar.text(at, VOLUME))
        .with(SOURCE, Scalar.text(at, key))
        .with(TARGET, Scalar.text(at, targetOf(bind)))
        .with(VOLUME, options.with("nocopy", Scalar.bool(at, true)));
  }

  /**
   * Nested sources become separate copies. If either is writable, that keeps their meaning only
   * where a mount of the inner source hides the same path in the outer one.
   */
  private void checkNesting(Tree service) {
    if (writers.isEmpty() || problems.hasErrors()) {
      return;
    }
    List<Tree> mounts =
        service.at(VOLUMES).items().stream().filter(ProjectMounts::isRelative).toList();
    Map<String, String> sources = new HashMap<>();
    mounts.forEach(mount -> sources.put(targetOf(mount), mount.at(SOURCE).text()));
    for (Tree mount : mounts) {
      String outer = mount.at(SOURCE).text();
      keys.keySet().stream()
          .filter(inner -> writers.containsKey(outer) || writers.containsKey(inner))
          .filter(inner ->
              subpath(outer, inner)
                  .filter(path -> !inner.equals(sources.get(targetOf(mount) + "/" + path)))
                  .isPresent())
          .findFirst()
          .ifPresent(inner ->
              problems.error(
                  mount.position(),
                  "%1$s contains %2$s, which is mounted separately, so the two would not share changes; add ':ro' to all of their mounts if the containers only read them, mount %1$s in both places, or move %2$s out of it"
                      .formatted(outer, inner)));
    }
  }

  /** Rejects sources that share writable files only through a symbolic link. */
  private void checkLinks() {
    if (writers.isEmpty() || problems.hasErrors()) {
      return;
    }
    Map<String, String> real = new TreeMap<>();
    keys.keySet().forEach(source -> real.put(source, files.realPath(pathOf(source))));
    for (Map.Entry<String, String> outer : real.entrySet()) {
      for (Map.Entry<String, String> inner : real.entrySet()) {
        if ((writers.containsKey(outer.getKey()) || writers.containsKey(inner.getKey()))
            && UnixPath.isWithin(inner.getValue(), outer.getValue())
            && !UnixPath.relativize(outer.getValue(), inner.getValue())
                .equals(UnixPath.relativize(pathOf(outer.getKey()), pathOf(inner.getKey())))) {
          problems.error(
              Objects.requireNonNull(secrets.get(keyOf("files", inner.getKey()))).key(),
              "%s and %s share files through a symbolic link, but each would get its own copy; mount the link's target instead"
                  .formatted(outer.getKey(), inner.getKey()));
          return;
        }
      }
    }
  }

  /** Returns the path of one source below another one, or empty if it is not below it. */
  private Optional<String> subpath(String outer, String inner) {
    String prefix = pathOf(outer).equals("/") ? "/" : pathOf(outer) + "/";
    return Optional.of(pathOf(inner))
        .filter(path -> path.startsWith(prefix) && !path.equals(prefix))
        .map(path -> path.substring(prefix.length()));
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

  private String pathOf(String source) {
    return paths.computeIfAbsent(source, _ -> UnixPath.clean(directory + "/" + source));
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
    String key = keyOf("files", source);
    String failure = "cannot send " + writtenSource(mount) + " with the stack: ";
    String path = pathOf(source);
    try {
      if (keys.size() >= MAX_SOURCES) {
        throw new IOException(
            "a stack can mount at most %s relative paths; mount their directories instead"
                .formatted(MAX_SOURCES));
      } else if (secrets.containsKey(key)) {
        throw new IOException("the name of its secret, '" + key + "', is in use; rename the path");
      }
      Bytes archive =
          writers.containsKey(source) ? addVolume(mount) : readOnlyArchive(source).encode();
      Scalar content = Scalar.text(at, "(archive of " + source + ")");
      files.put(
          content.text(), new InlineFiles.InlineContent("file", content, Optional.of(archive)));
      Mapping labels = Mapping.empty(at).with(FileArchive.LABEL, Scalar.text(at, source));
      secrets.put(
          key, new Entry(at, Mapping.empty(at).with("file", content).with("labels", labels)));
      return Optional.of(key);
    } catch (NoSuchFileException e) {
      problems.error(at, failure + path + " does not exist; create it or correct the path");
    } catch (IOException e) {
      problems.error(at, failure + e.getMessage());
    }
    return Optional.empty();
  }

  private FileArchive archive(String source) throws IOException {
    String path = pathOf(source);
    return FileArchive.decode(files.archive(path, UnixPath.commonAncestor(directory, path)));
  }

  private FileArchive readOnlyArchive(String source) throws IOException {
    FileArchive archive = archive(source).map(FileArchive.Entry::forReadOnlyMount);
    memory.put(source, archive.memoryBytes());
    return archive;
  }

  /** Declares the volume of a source, and returns its encoded content. */
  private Bytes addVolume(Mapping mount) throws IOException {
    String source = mount.text(SOURCE);
    String key = keyOf("", source);
    volumes.reserve(key);
    try {
      FileArchive archive = archive(source);
      if (archive.entries().getFirst().content() == null) {
        return withMountPoints(source, archive);
      }
      singleFiles.add(source);
      return archive.encode();
    } catch (NoSuchFileException e) {
      if (mount.at("bind").at("create_host_path").text().equals("false")
          && !volumes.isExternal(key)) {
        throw e;
      }
    } catch (IOException e) {
      if (files.isFile(pathOf(source))) {
        throw new IOException(
            e.getMessage() + ". To bring its data, mount a directory that contains it", e);
      } else if (!volumes.isExternal(key)) {
        throw new IOException(e.getMessage() + ". " + volumes.describeCopy(key, pathOf(source)), e);
      }
    }
    return withMountPoints(source, new FileArchive());
  }

  /** The engine cannot create the mount point of a nested volume in a read-only mount. */
  private Bytes withMountPoints(String source, FileArchive directory) throws IOException {
    directory.addDirectories("");
    for (String path :
        writers.keySet().stream().flatMap(inner -> subpath(source, inner).stream()).toList()) {
      directory.addDirectories(path);
    }
    return directory.encode();
  }

  /**
   * Returns a key such as {@code files-nginx-conf-5d41402a}. It depends only on the relative path,
   * so each copy of the project uses the same secret and volume. A long key keeps its end.
   */
  private String keyOf(String prefix, String source) {
    CRC32 checksum = new CRC32();
    checksum.update(source.getBytes(StandardCharsets.UTF_8));
    String key = slug("%s/%s/%08x".formatted(prefix, source, checksum.getValue()));
    int excess = stack.length() + 1 + key.length() - NameRules.MAX_FILE_NAME_LENGTH;
    return key.substring(Math.clamp(excess, 0, key.length() - 1));
  }
}
