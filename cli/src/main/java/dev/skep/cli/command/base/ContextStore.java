package dev.skep.cli.command.base;

import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.platform.PrivateFiles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The user's contexts. Each is a file {@code NAME.json} that only the user can access, and the file
 * {@code current} names the selected one. All methods throw {@link CliException} on failure.
 */
public final class ContextStore {
  /** The built-in context, which connects to the default socket. */
  public static final String DEFAULT = "default";

  private static final String NAME = "[a-zA-Z0-9][\\w.-]{0,62}";
  private static final String SUFFIX = ".json";
  private static final String CURRENT = "current";

  private final Optional<Path> home;
  private final Optional<Path> directory;

  /**
   * A named set of hosts.
   *
   * @param token the access token for {@code https} hosts, if one is stored
   * @param nodes the SSH URLs of the nodes by hostname, for upgrading and uninstalling them
   * @param cluster the ID of the cluster to which those nodes belong, or empty if it is unknown
   * @param verified the ID of the node that the host at each SSH URL has proven to be
   */
  public record Context(
      String name,
      List<DaemonHost> hosts,
      Optional<AccessToken> token,
      Map<String, String> nodes,
      String cluster,
      Map<String, String> verified) {
    public Context {
      hosts = List.copyOf(hosts);
      nodes = Map.copyOf(nodes);
      Map<String, String> current = new HashMap<>(verified);
      current.keySet().retainAll(nodes.values());
      verified = Map.copyOf(current);
    }

    /** Creates a context whose cluster is unknown. */
    public Context(
        String name,
        List<DaemonHost> hosts,
        Optional<AccessToken> token,
        Map<String, String> nodes) {
      this(name, hosts, token, nodes, "", Map.of());
    }

    /** Returns a copy with another token. */
    public Context withToken(AccessToken replacement) {
      return new Context(name, hosts, Optional.of(replacement), nodes, cluster, verified);
    }

    /** Returns a copy with the ID of its cluster. */
    public Context withCluster(String id) {
      return new Context(name, hosts, token, nodes, id, verified);
    }

    /** Returns a copy that records which node the host at a saved address has proven to be. */
    public Context withVerified(DaemonHost.Ssh address, String nodeId) {
      Map<String, String> updated = new HashMap<>(verified);
      updated.put(address.url(), nodeId);
      return new Context(name, hosts, token, nodes, cluster, updated);
    }

    /** Returns a copy with the SSH address of a node. The hosts do not change. */
    public Context withAddress(String hostname, DaemonHost.Ssh address) {
      Map<String, String> updated = new HashMap<>(nodes);
      updated.put(hostname, address.url());
      return new Context(name, hosts, token, updated, cluster, verified);
    }

    /**
     * Returns a copy with the SSH address of a node, which replaces its previous address. The hosts
     * include the node only if it is a manager, or if no other host would remain. They change only
     * if all of them use SSH, because SSH would bypass the role of a token.
     */
    public Context withNode(String hostname, DaemonHost.Ssh address, boolean manager) {
      List<DaemonHost> updated = new ArrayList<>(hosts);
      if (hosts.stream().allMatch(DaemonHost.Ssh.class::isInstance)) {
        updated.replaceAll(host -> host.url().equals(nodes.get(hostname)) ? address : host);
        if (manager) {
          updated.add(address);
        } else {
          updated.removeIf(address::equals);
        }
      }
      List<DaemonHost> result = updated.isEmpty() ? hosts : updated.stream().distinct().toList();
      return new Context(name, result, token, nodes, cluster, verified)
          .withAddress(hostname, address);
    }

    /** Returns a copy without a node. The last host is kept, because a context needs one. */
    public Context withoutNode(String hostname) {
      Map<String, String> updated = new HashMap<>(nodes);
      String url = updated.remove(hostname);
      List<DaemonHost> remaining = hosts.stream().filter(host -> !host.url().equals(url)).toList();
      return new Context(
          name, remaining.isEmpty() ? hosts : remaining, token, updated, cluster, verified);
    }

    /** Returns the hosts in the format of {@code SKEP_HOST}. */
    public String urls() {
      return hosts.stream().map(DaemonHost::url).collect(Collectors.joining(","));
    }
  }

  /** Opens the store in {@code $XDG_CONFIG_HOME}, or else in {@code $HOME/.config}. */
  public ContextStore(Map<String, String> environment) {
    this(environment, FileSystems.getDefault());
  }

  ContextStore(Map<String, String> environment, FileSystem files) {
    home = absolutePath(environment.getOrDefault("HOME", ""), files);
    directory =
        absolutePath(environment.getOrDefault("XDG_CONFIG_HOME", ""), files)
            .or(() -> home.map(path -> path.resolve(".config")))
            .map(config -> config.resolve("skep", "contexts"));
  }

  private static Optional<Path> absolutePath(String value, FileSystem files) {
    try {
      return Optional.of(files.getPath(value)).filter(Path::isAbsolute);
    } catch (InvalidPathException e) {
      throw CliException.failed("invalid path in HOME or XDG_CONFIG_HOME: " + e.getMessage());
    }
  }

  /** Returns the name of the context that was selected with {@link #use}. */
  public String current() {
    if (!exists(CURRENT)) {
      return DEFAULT;
    }
    try {
      return Files.readString(path(CURRENT)).strip();
    } catch (IOException e) {
      throw failure("read", path(CURRENT), e);
    }
  }

  /** Returns the default context's name, followed by the others in alphabetical order. */
  public List<String> names() {
    if (!exists(".")) {
      return List.of(DEFAULT);
    }
    try (Stream<Path> files = Files.list(directory())) {
      Stream<String> stored =
          files
              .map(file -> String.valueOf(file.getFileName()))
              .filter(file -> file.matches(NAME + "\\" + SUFFIX))
              .map(file -> file.substring(0, file.length() - SUFFIX.length()));
      return Stream.concat(Stream.of(DEFAULT), stored.sorted()).toList();
    } catch (IOException e) {
      throw failure("read", directory(), e);
    }
  }

  /** Returns a context. Its file is rejected if other users can access it. */
  public Context get(String name) {
    if (name.equals(DEFAULT)) {
      DaemonHost local = new DaemonHost.Unix(Path.of(DaemonHost.DEFAULT_SOCKET));
      return new Context(DEFAULT, List.of(local), Optional.empty(), Map.of());
    }
    Path file = existingFile(name);
    try {
      if (!PrivateFiles.isPrivate(file, home)) {
        String fix =
            PrivateFiles.isPosix(file)
                ? "run 'chmod 600 " + file + "'"
                : "run 'skep context rm " + name + "' and create it again";
        throw CliException.failed("other users can access the context '" + name + "'; " + fix);
      }
      Tree json = JsonReader.read(Files.readString(file));
      return new Context(
          name,
          DaemonHost.parseList(json.at("host").text()),
          Optional.of(json.at("token").text()).filter(t -> !t.isEmpty()).map(AccessToken::parse),
          json.at("nodes").stringMap(),
          json.at("cluster").text(),
          json.at("verified").stringMap());
    } catch (IOException e) {
      throw failure("read", file, e);
    } catch (IllegalArgumentException e) {
      // The parser's message could quote the token.
      throw CliException.failed(
          "%s is damaged; run 'skep context rm %s' and create it again".formatted(file, name));
    }
  }

  /** Returns a context, or empty if the name is valid and unused. */
  public Optional<Context> find(String name) {
    return name.equals(DEFAULT) || Files.exists(path(fileName(name)))
        ? Optional.of(get(name))
        : Optional.empty();
  }

  /** Stores a new context. */
  public void create(Context context) {
    String file = fileName(context.name());
    if (context.name().equals(DEFAULT) || exists(file)) {
      throw CliException.failed(
          "context '" + context.name() + "' already exists; remove it or choose another name");
    }
    save(context);
  }

  /** Stores a context, and replaces any context with the same name. */
  public void save(Context context) {
    String token = context.token().map(AccessToken::text).orElse("");
    write(
        fileName(context.name()),
        JsonWriter.compact(
            RecordMapper.toTree(
                Map.of(
                    "host",
                    context.urls(),
                    "token",
                    token,
                    "nodes",
                    context.nodes(),
                    "cluster",
                    context.cluster(),
                    "verified",
                    context.verified()))));
  }

  /** Selects the context for later commands. */
  public void use(String name) {
    write(CURRENT, get(name).name());
  }

  /** Removes a context and its token. If it is the current one, the default context is selected. */
  public void remove(String name) {
    if (name.equals(DEFAULT)) {
      throw CliException.failed("the default context cannot be removed");
    }
    Path file = existingFile(name);
    if (current().equals(name)) {
      use(DEFAULT);
    }
    try {
      Files.delete(file);
    } catch (IOException e) {
      throw failure("remove", file, e);
    }
  }

  /** Replaces a file atomically. */
  private void write(String file, String content) {
    try {
      PrivateFiles.replace(path(file), content + "\n");
    } catch (IOException e) {
      throw failure("write", path(file), e);
    }
  }

  private Path existingFile(String name) {
    if (!exists(fileName(name))) {
      throw CliException.failed(
          "context '" + name + "' not found; run 'skep context ls' to list the contexts");
    }
    return path(fileName(name));
  }

  private static String fileName(String name) {
    if (!name.matches(NAME)) {
      // The value is omitted, because it could be a token in the wrong position.
      throw CliException.usage(
          "invalid context name: use 1 to 63 letters, digits, '.', '_' and '-', and start with a"
              + " letter or digit");
    }
    return name + SUFFIX;
  }

  private boolean exists(String file) {
    return directory.isPresent() && Files.exists(path(file));
  }

  private Path path(String file) {
    return directory().resolve(file);
  }

  private Path directory() {
    return directory.orElseThrow(
        () -> CliException.failed("cannot store contexts: set HOME or XDG_CONFIG_HOME"));
  }

  private static CliException failure(String action, Path file, IOException cause) {
    String reason =
        cause instanceof AccessDeniedException ? "permission denied" : cause.getMessage();
    return CliException.failed("cannot " + action + " " + file + ": " + reason);
  }
}
