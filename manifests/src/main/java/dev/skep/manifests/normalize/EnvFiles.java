package dev.skep.manifests.normalize;

import dev.skep.api.intent.UnsetValue.Origin;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.interpolate.DotEnv;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.EnvFile;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Reads the env files of services. {@code docker stack} and {@code docker compose} parse these
 * files differently; for example, {@code docker stack} treats quotes as part of the value. A file
 * for which they give different values is an error, unless a format is selected.
 */
record EnvFiles(FileContext context, Dialect dialect, Problems problems) {
  private static final String EXTENSION = "x-skep";
  private static final String FORMAT = "env_file_format";

  private static final String FORMAT_LOCATION = "at the top level of the Compose file";

  private static final String COMPOSE_FORMAT_HINT =
      ", or set 'x-skep: {env_file_format: compose}' "
          + FORMAT_LOCATION
          + " to parse the file as docker compose does";

  /** The rules for parsing an env file. */
  enum Format {
    /**
     * No format was specified, so both rules must give the same values. {@code stack deploy} uses
     * the {@code docker stack} rules and warns about differences.
     */
    UNSPECIFIED,
    /**
     * Uses the {@code docker stack} rules without warnings, because the user selected them
     * explicitly.
     */
    RAW,
    /** Uses the {@code docker compose} rules. */
    COMPOSE
  }

  /** Moves a file's top-level format to each of its services that has env files but no format. */
  static Mapping withDefaultFormat(Mapping file, Problems problems) {
    Optional<Tree> format = file.mappingOrEmpty(EXTENSION).get(FORMAT);
    if (format.isEmpty()) {
      return file;
    }
    if (!Set.of("compose", "raw").contains(format.get().text())) {
      problems.error(format.get().position(), "'" + FORMAT + "' must be compose or raw");
    }
    return withoutFormat(file)
        .mapValues(
            "services",
            (_, service) -> {
              Mapping extension = service.mappingOrEmpty(EXTENSION);
              return service.at("env_file").isNull() || extension.get(FORMAT).isPresent()
                  ? service
                  : service.with(EXTENSION, extension.with(FORMAT, format.get()));
            });
  }

  /** Returns the env file format that a service specifies. */
  Format formatFor(Mapping service) {
    Optional<Entry> setting = service.mappingOrEmpty(EXTENSION).entry(FORMAT);
    if (setting.isPresent() && service.get("env_file").isEmpty()) {
      problems.warning(
          setting.get().key(),
          "'" + FORMAT + "' has no effect because the service has no 'env_file' in this file");
    }
    return setting
        .map(entry -> entry.value().text().equals("compose") ? Format.COMPOSE : Format.RAW)
        .orElse(Format.UNSPECIFIED);
  }

  /**
   * Returns the service without its env file format setting, which is no longer needed after the
   * env files are read.
   */
  static Mapping withoutFormat(Mapping service) {
    if (!(service.at(EXTENSION) instanceof Mapping extension) || extension.get(FORMAT).isEmpty()) {
      return service;
    }
    Mapping rest = extension.without(FORMAT);
    return rest.entries().isEmpty() ? service.without(EXTENSION) : service.with(EXTENSION, rest);
  }

  /**
   * Reads an env file and adds its variables.
   *
   * @param file the path of the file, or a mapping with {@code path} and {@code format}
   * @param declared the service's {@code environment}, which values can refer to
   * @param variables the variables from earlier files; new variables are added to this map
   * @return the absolute path if the file does not exist. In strict mode, a missing file is
   *     reported immediately instead.
   */
  Optional<Scalar> load(Tree file, Format format, Mapping declared, Map<String, Entry> variables) {
    boolean raw = file instanceof Mapping entry && entry.get("format").isPresent();
    Tree declaredPath = file instanceof Mapping ? file.at("path") : file;
    Position at = declaredPath.position();
    String path = context.absolute(declaredPath.text());
    try {
      String text = context.readEnvFile(path);
      Environment known =
          context
              .variables()
              .or(name -> declared.get(name).filter(value -> !value.isNull()).map(Tree::text))
              .or(name -> Optional.ofNullable(variables.get(name)).map(it -> it.value().text()));
      Map<String, String> read = read(text, raw ? Format.RAW : format, at, path, known);
      read.forEach((name, value) -> variables.put(name, new Entry(at, Scalar.text(at, value))));
    } catch (NoSuchFileException e) {
      Scalar missing = Scalar.text(at, path);
      if (!dialect.decodesLikeDockerCli()) {
        return Optional.of(missing);
      }
      reportMissing(missing, problems);
    } catch (IOException e) {
      problems.error(at, "env file " + path + " cannot be read: " + e.getMessage());
    } catch (InvalidValueException e) {
      problems.error(at, "env file " + path + ": " + e.problem());
    }
    return Optional.empty();
  }

  private Map<String, String> read(
      String text, Format format, Position at, String path, Environment known)
      throws InvalidValueException {
    Consumer<String> warnings =
        warning -> problems.warningOnce(at, "env file " + path + ", " + warning);
    BiConsumer<String, Origin> incomplete =
        (name, origin) -> problems.incomplete().addEnvFileEntry(at, name, origin);
    if (format == Format.COMPOSE) {
      return DotEnv.parse(text, known, warnings, incomplete);
    }
    if (format == Format.UNSPECIFIED && dialect.followsDockerCompose()) {
      return readUnambiguous(text, known, incomplete);
    }
    EnvFile file = dialect.decodesLikeDockerCli() ? EnvFile.parse(text) : parseLeniently(text);
    if (format == Format.UNSPECIFIED && !dialect.decodesLikeDockerCli()) {
      file.syntaxWarnings()
          .forEach((difference, line) ->
              warnings.accept("line " + line + ": " + difference.message() + COMPOSE_FORMAT_HINT));
    }
    return values(file, incomplete);
  }

  /** Returns the variables of a file, provided that both formats give the same ones. */
  private Map<String, String> readUnambiguous(
      String text, Environment known, BiConsumer<String, Origin> incomplete)
      throws InvalidValueException {
    EnvFile file = parseLeniently(text);
    Map<String, String> compose;
    try {
      compose = DotEnv.parse(text, known, _ -> {});
    } catch (InvalidValueException e) {
      throw new InvalidValueException(
          "%s. docker compose cannot read this file; to take its values literally, as docker stack does, add 'x-skep: {%s: raw}' %s"
              .formatted(e.problem(), FORMAT, FORMAT_LOCATION));
    }
    Map<String, String> raw = values(file, incomplete);
    if (raw.equals(compose)) {
      return raw;
    }
    String line =
        file.lines().stream()
            .filter(it -> !Objects.equals(raw.get(it.name()), compose.get(it.name())))
            .findFirst()
            .or(() -> file.lines().stream().filter(it -> it.value().isEmpty()).findFirst())
            .map(it -> "line " + it.number())
            .orElse("the file");
    throw new InvalidValueException(
        ("docker compose and docker stack read %s differently. Add 'x-skep: {%s: compose}' %s to"
                + " remove quotes and comments and expand variables, as docker compose does. Use"
                + " 'raw' instead to take the values literally, as docker stack does")
            .formatted(line, FORMAT, FORMAT_LOCATION));
  }

  private Map<String, String> values(EnvFile file, BiConsumer<String, Origin> incomplete) {
    Map<String, String> values = new LinkedHashMap<>();
    for (EnvFile.Line line : file.lines()) {
      line.value()
          .filter(value -> !dialect.decodesLikeDockerCli() || !value.isEmpty())
          .or(() ->
              context
                  .variables()
                  .reportingIncomplete(name -> incomplete.accept(name, Origin.ENV_FILE))
                  .lookup(line.name()))
          .or(line::value)
          .ifPresentOrElse(
              value -> values.put(line.name(), value),
              () -> incomplete.accept(line.name(), Origin.PASS_THROUGH));
    }
    return values;
  }

  private static EnvFile parseLeniently(String text) throws InvalidValueException {
    try {
      return EnvFile.parseLeniently(text);
    } catch (InvalidValueException e) {
      throw new InvalidValueException(e.problem() + COMPOSE_FORMAT_HINT);
    }
  }

  /** Reports that a required env file does not exist. */
  static void reportMissing(Tree path, Problems problems) {
    problems.error(path.position(), "env file " + path.text() + " does not exist");
  }
}
