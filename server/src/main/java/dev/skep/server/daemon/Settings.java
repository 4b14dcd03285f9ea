package dev.skep.server.daemon;

import dev.skep.agent.docker.TaskSocket;
import dev.skep.api.engine.SpellingSuggester;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.httpclient.HttpProxy;
import dev.skep.server.httpclient.HttpProxySettings;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * The daemon's effective configuration. Flags override the configuration file, which overrides the
 * defaults.
 *
 * @param dataDir see {@link Setting#DATA_DIR}
 * @param socket see {@link Setting#SOCKET}
 * @param socketGroup see {@link Setting#SOCKET_GROUP}; empty for the group of the daemon
 * @param engine see {@link Setting#ENGINE}
 * @param simulated whether containers are simulated instead of run
 * @param listen see {@link Setting#LISTEN_ADDR}
 * @param raftListen see {@link Setting#RAFT_ADDR}
 * @param metrics see {@link Setting#METRICS_ADDR}; empty if the metrics port is disabled
 * @param imageLimit see {@link Setting#IMAGE_LIMIT}; 0 to keep all images
 * @param diskLimit see {@link Setting#DISK_LIMIT}; 0 to ignore disk pressure
 * @param httpProxy see {@link Setting#HTTP_PROXY} and {@link Setting#NO_PROXY}
 * @param logLevel see {@link Setting#LOG_LEVEL}
 */
record Settings(
    Path dataDir,
    Path socket,
    Optional<GroupPrincipal> socketGroup,
    String engine,
    boolean simulated,
    HostPort listen,
    HostPort raftListen,
    Optional<HostPort> metrics,
    int imageLimit,
    int diskLimit,
    HttpProxySettings httpProxy,
    String logLevel) {
  static final Path DEFAULT_FILE = Path.of("/etc/skep/skepd.yml");

  private static final String CONFIG = "config";
  private static final String PROXY_FORM =
      "must be http://[USER:PASSWORD@]HOST:PORT, with percent-encoded credentials";
  private static final int HELP_WIDTH = 100;
  private static final int HELP_INDENT = 28;
  private static final int DEFAULT_PORT = 2377;
  private static final int DEFAULT_RAFT_PORT = 7946;
  private static final int DEFAULT_METRICS_PORT = 9377;
  private static final List<String> LEVELS = List.of("error", "warn", "info", "debug", "trace");

  /** Reads the settings of a daemon without environment variables. */
  static Settings read(List<String> arguments, Path defaultFile) throws StartupException {
    return read(arguments, defaultFile, Map.of());
  }

  /**
   * Reads the settings from the command line, the configuration file, and the environment.
   *
   * @param defaultFile the file to read, if it exists, when {@code --config} is not specified
   * @throws StartupException if a setting is invalid; the message identifies the flag, or the file
   *     and key
   */
  static Settings read(List<String> arguments, Path defaultFile, Map<String, String> environment)
      throws StartupException {
    Map<Setting, String> flags = new EnumMap<>(Setting.class);
    Optional<Path> file = Optional.empty();
    Iterator<String> remaining = arguments.iterator();
    while (remaining.hasNext()) {
      String flag = remaining.next();
      int equals = flag.indexOf('=');
      String key = equals < 0 ? flag : flag.substring(0, equals);
      Optional<Setting> setting =
          key.startsWith("--") ? Setting.of(key.substring(2)) : Optional.empty();
      if (setting.isEmpty() && !key.equals("--" + CONFIG)) {
        throw unknownFlag(key);
      }
      if (equals < 0 && !remaining.hasNext()) {
        throw StartupException.usage("flag " + flag + " requires a value");
      }
      String value = equals < 0 ? remaining.next() : flag.substring(equals + 1);
      if (setting.isPresent()) {
        flags.put(setting.get(), value);
      } else {
        file = Optional.of(Path.of(value));
      }
    }
    Map<Setting, String> values = fromFile(file, defaultFile);
    values.putAll(flags);
    return of(values, environment);
  }

  private static StartupException unknownFlag(String flag) {
    List<String> names =
        Stream.concat(
                Arrays.stream(Setting.values()).map(Setting::key),
                Stream.of(CONFIG, "help", "version"))
            .toList();
    String hint =
        SpellingSuggester.findClosest(flag.replaceFirst("^-+", ""), names)
            .map(name -> "did you mean '--" + name + "'?")
            .orElse("see 'skepd --help'");
    return StartupException.usage("unknown flag " + flag + "; " + hint);
  }

  private static Map<Setting, String> fromFile(Optional<Path> explicitFile, Path defaultFile)
      throws StartupException {
    Path file = explicitFile.orElse(defaultFile);
    Map<Setting, String> values = new EnumMap<>(Setting.class);
    if (explicitFile.isEmpty() && !Files.exists(file)) {
      return values;
    }
    Object content = load(file);
    if (!(content instanceof Map<?, ?> map)) {
      throw StartupException.usage(file + ": expected one 'key: value' setting per line");
    }
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      String key = String.valueOf(entry.getKey());
      Setting setting =
          Setting.of(key)
              .orElseThrow(() ->
                  StartupException.usage(
                      file + ": unknown setting " + key + "; valid settings are " + knownKeys()));
      if (entry.getValue() instanceof List<?> items && setting == Setting.NO_PROXY) {
        values.put(setting, items.stream().map(String::valueOf).collect(Collectors.joining(",")));
      } else if (entry.getValue() != null) {
        values.put(setting, entry.getValue().toString());
      }
    }
    return values;
  }

  private static Object load(Path file) throws StartupException {
    try {
      @Nullable Object content =
          new Load(LoadSettings.builder().setLabel(file.toString()).build())
              .loadFromString(Files.readString(file));
      return content == null ? Map.of() : content;
    } catch (IOException e) {
      throw StartupException.usage("cannot read " + file + ": " + e.getMessage());
    } catch (MarkedYamlEngineException e) {
      // The full message quotes the line, which can contain the password of a proxy.
      String line =
          e.getProblemMark().map(mark -> "line " + (mark.getLine() + 1) + ": ").orElse("");
      throw StartupException.usage(file + ": " + line + e.getProblem());
    } catch (YamlEngineException e) {
      throw StartupException.usage(
          file + ": " + String.valueOf(e.getMessage()).lines().collect(Collectors.joining(" ")));
    }
  }

  private static String knownKeys() {
    return Arrays.stream(Setting.values()).map(Setting::key).collect(Collectors.joining(", "));
  }

  private static Settings of(Map<Setting, String> values, Map<String, String> environment)
      throws StartupException {
    String runtime = value(values, Setting.RUNTIME);
    if (!runtime.equals("docker") && !runtime.equals("simulated")) {
      throw StartupException.usage("runtime must be docker or simulated, not " + runtime);
    }
    if (runtime.equals("docker")) {
      checkEngine(value(values, Setting.ENGINE));
    }
    String level = value(values, Setting.LOG_LEVEL).toLowerCase(Locale.ROOT);
    if (!LEVELS.contains(level)) {
      throw StartupException.usage(
          "log-level must be one of " + String.join(", ", LEVELS) + ", not " + level);
    }
    return new Settings(
        Path.of(value(values, Setting.DATA_DIR)).toAbsolutePath(),
        Path.of(value(values, Setting.SOCKET)).toAbsolutePath(),
        group(value(values, Setting.SOCKET_GROUP)),
        value(values, Setting.ENGINE),
        runtime.equals("simulated"),
        address(values, Setting.LISTEN_ADDR, DEFAULT_PORT),
        address(values, Setting.RAFT_ADDR, DEFAULT_RAFT_PORT),
        value(values, Setting.METRICS_ADDR).isEmpty()
            ? Optional.empty()
            : Optional.of(address(values, Setting.METRICS_ADDR, DEFAULT_METRICS_PORT)),
        parsePercent(value(values, Setting.IMAGE_LIMIT)),
        parseDiskLimit(value(values, Setting.DISK_LIMIT)),
        httpProxy(values, environment),
        level);
  }

  private static HttpProxySettings httpProxy(
      Map<Setting, String> values, Map<String, String> environment) throws StartupException {
    String list = values.getOrDefault(Setting.NO_PROXY, variable(environment, "NO_PROXY"));
    List<String> noProxy = Stream.of(list.split("[,\\s]+")).filter(it -> !it.isEmpty()).toList();
    String url = values.get(Setting.HTTP_PROXY);
    if (url == null) {
      return new HttpProxySettings(
          proxyOf(environment, "HTTP_PROXY"), proxyOf(environment, "HTTPS_PROXY"), noProxy);
    }
    Optional<HttpProxy> proxy = HttpProxy.parse(url);
    if (proxy.isEmpty() && !url.isEmpty()) {
      throw StartupException.usage("http-proxy " + PROXY_FORM);
    }
    return new HttpProxySettings(proxy, proxy, noProxy);
  }

  /** A variable can be meant for other programs, so its value never prevents a start. */
  private static Optional<HttpProxy> proxyOf(Map<String, String> environment, String name) {
    String url = variable(environment, name);
    Optional<HttpProxy> proxy = HttpProxy.parse(url);
    if (proxy.isEmpty() && !url.isEmpty()) {
      LoggerFactory.getLogger(Settings.class).warn("ignoring {}, which {}", name, PROXY_FORM);
    }
    return proxy;
  }

  private static String variable(Map<String, String> environment, String name) {
    String value = environment.getOrDefault(name, "");
    return value.isEmpty() ? environment.getOrDefault(name.toLowerCase(Locale.ROOT), "") : value;
  }

  private static Optional<GroupPrincipal> group(String name) throws StartupException {
    if (name.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          FileSystems.getDefault()
              .getUserPrincipalLookupService()
              .lookupPrincipalByGroupName(name));
    } catch (IOException e) {
      throw StartupException.usage(
          "socket-group %s does not exist; create it with 'groupadd --system %s'"
              .formatted(name, name));
    }
  }

  private static void checkEngine(String address) throws StartupException {
    try {
      EngineAddress.parse(address);
    } catch (IllegalArgumentException e) {
      throw StartupException.usage("engine must be unix://PATH or tcp://HOST:PORT, not " + address);
    }
  }

  private static int parseDiskLimit(String value) throws StartupException {
    // Reclaiming continues to 10 points below the limit.
    if (!value.matches("0|[2-9][0-9]")) {
      throw StartupException.usage(
          "disk-limit must be a percentage from 20 to 99, or 0 to ignore disk pressure, not "
              + value);
    }
    return Integer.parseInt(value);
  }

  private static int parsePercent(String value) throws StartupException {
    if (!value.matches("[0-9]{1,2}")) {
      throw StartupException.usage(
          "image-limit must be a percentage from 1 to 99, or 0 to keep all images, not " + value);
    }
    return Integer.parseInt(value);
  }

  private static HostPort address(Map<Setting, String> values, Setting setting, int port)
      throws StartupException {
    try {
      return HostPort.parse(value(values, setting), port);
    } catch (IllegalArgumentException e) {
      throw StartupException.usage(
          setting.key() + " must be HOST or HOST:PORT, not " + value(values, setting));
    }
  }

  private static String value(Map<Setting, String> values, Setting setting) {
    return values.getOrDefault(setting, setting.defaultValue());
  }

  /** Returns the text printed by {@code --help}. */
  static String help() {
    return "Usage: skepd [flags]\n\nRun the skep daemon. Each host runs one instance.\n\nFlags:\n"
        + Arrays.stream(Setting.values())
            .map(setting ->
                formatFlag(
                    setting.key() + " " + setting.placeholder(),
                    setting.help(),
                    setting.defaultValue()))
            .collect(Collectors.joining())
        + formatFlag(
            CONFIG + " FILE",
            "Configuration file with these settings as 'key: value' lines",
            DEFAULT_FILE.toString())
        + formatFlag(
            "cleanup", "Remove the containers and networks of a stopped daemon and exit", "")
        + formatFlag("help", "Show this help and exit", "")
        + formatFlag("validate", "Check the settings and the data directory, and exit", "")
        + formatFlag("version", "Show the version and exit", "");
  }

  /** Formats the help for one flag, wrapped at {@link #HELP_WIDTH} columns. */
  private static String formatFlag(String flag, String description, String defaultValue) {
    List<String> words = new ArrayList<>(List.of(description.split(" ")));
    if (!defaultValue.isEmpty()) {
      words.add("(default: " + defaultValue + ")");
    }
    StringBuilder text = new StringBuilder();
    String line = String.format("%-" + (HELP_INDENT - 1) + "s", "  --" + flag);
    for (String word : words) {
      if (line.length() + 1 + word.length() > HELP_WIDTH) {
        text.append(line).append('\n');
        line = " ".repeat(HELP_INDENT - 1);
      }
      line += " " + word;
    }
    return text.append(line).append('\n').toString();
  }

  /** Returns the socket that tasks get when they mount the Docker socket. */
  TaskSocket taskSocket() {
    return new TaskSocket(socket.toAbsolutePath(), engine);
  }
}
