package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import java.util.List;
import java.util.Optional;

/** Normalizes a validated Compose file to long syntax. */
public final class Normalizer {
  private static final List<String> NON_EXTERNAL_VOLUME_KEYS =
      List.of("driver", "driver_opts", "labels");

  private static final String CLUSTER_VOLUME = "x-cluster-spec";

  private final FileContext context;
  private final Dialect dialect;
  private final Problems problems;
  private final ServiceNormalizer services;
  private final ComposeSpecNormalizer composeSpec;

  /**
   * Creates a normalizer for the files of one stack.
   *
   * @param context the base directory, variables and referenced files
   * @param inline the context's file access, which also receives the manifest's inline content
   * @param problems collects errors and warnings
   */
  public Normalizer(FileContext context, InlineFiles inline, Dialect dialect, Problems problems) {
    this.context = context;
    this.dialect = dialect;
    this.problems = problems;
    composeSpec = new ComposeSpecNormalizer(context, inline, dialect, problems);
    services = new ServiceNormalizer(context, dialect, problems);
  }

  /** Returns a validated file in long syntax, without its {@code version} key. */
  public Mapping normalize(Mapping file) {
    if (dialect.decodesLikeDockerCli()) {
      UnquotedDateCheck.reject(file, problems);
      if (problems.hasErrors()) {
        return file;
      }
    }
    Mapping rewritten =
        dialect.isVersioned()
            ? file
            : EnvFiles.withDefaultFormat(composeSpec.apply(file), problems);
    return rewritten
        .without("version")
        .mapValues("services", (_, service) -> services.normalize(service))
        .mapValues("networks", (name, network) -> filterExtensions(declared(name, network)))
        .mapValues("volumes", (name, volume) -> filterExtensions(volume(name, volume)))
        .mapValues("secrets", this::payload)
        .mapValues("configs", this::payload);
  }

  /**
   * Drops extension fields in strict mode. The Docker CLI keeps them only for external networks and
   * volumes.
   */
  private Mapping filterExtensions(Mapping declared) {
    return dialect.decodesLikeDockerCli() && declared.get("external").isEmpty()
        ? declared.withoutMatching((key, _) -> key.startsWith("x-") && !key.equals(CLUSTER_VOLUME))
        : declared;
  }

  private Mapping volume(String name, Mapping original) {
    Mapping volume = declared(name, original);
    if (volume.get("external").isPresent()) {
      for (String setting : NON_EXTERNAL_VOLUME_KEYS) {
        volume
            .entry(setting)
            .filter(entry -> entry.value().isPresent())
            .ifPresent(entry ->
                problems.error(
                    entry.key(),
                    ("'%s' cannot be set for external volume '%s' because the volume already"
                            + " exists; remove either this key or 'external'")
                        .formatted(setting, name)));
      }
    }
    return volume;
  }

  /** Normalizes the keys that networks, volumes, secrets and configs have in common. */
  private Mapping declared(String name, Mapping original) {
    return external(
        name,
        original
            .mapValue("labels", KeyValuePairs::withEmptyValues)
            .mapValue("driver_opts", KeyValuePairs::withEmptyValues));
  }

  private Mapping external(String name, Mapping declared) {
    Tree external = declared.at("external");
    if (external instanceof Mapping inner) {
      return externalWithName(name, declared, inner);
    }
    if (!external.text().equals("true")) {
      return declared.without("external");
    }
    return declared.at("name").isPresent()
        ? declared
        : declared.with("name", Scalar.text(external.position(), name));
  }

  private Mapping externalWithName(String name, Mapping declared, Mapping external) {
    Position at = external.position();
    Mapping result = declared.with("external", Scalar.bool(at, true));
    Optional<Tree> inner = external.get("name").filter(Tree::isPresent);
    Optional<Tree> outer = declared.get("name").filter(Tree::isPresent);
    if (inner.isPresent() && outer.isPresent()) {
      problems.error(
          inner.get().position(),
          "'"
              + name
              + "' sets both 'name' and 'external.name'; remove 'external.name' and use 'name' with"
              + " 'external: true'");
      return result;
    }
    if (inner.isPresent()) {
      problems.warning(
          inner.get().position(),
          "'external.name' is deprecated; use 'name' with 'external: true'");
    }
    Tree effectiveName = inner.or(() -> outer).orElse(Scalar.text(at, name));
    return result.with("name", effectiveName);
  }

  /**
   * Resolves {@code file} as the Docker CLI does: a missing path means the base directory, and '~'
   * is an ordinary directory name.
   */
  private Mapping strictPayload(Mapping payload) {
    if (payload.get("external").isPresent()) {
      return payload;
    }
    boolean hasDriver = payload.at("driver").isPresent();
    String path = payload.text("file");
    Position at = payload.positionOf("file");
    if (hasDriver && !path.isEmpty()) {
      problems.error(at, "'driver' and 'file' are mutually exclusive; remove one of them");
    }
    return hasDriver
        ? payload
        : payload.with("file", Scalar.text(at, context.absoluteWithoutHome(path)));
  }

  private Mapping payload(String name, Mapping original) {
    Mapping payload = declared(name, original);
    return dialect.decodesLikeDockerCli()
        ? strictPayload(payload)
        : payload.mapValue(
            "file", file -> Scalar.text(file.position(), context.absolute(file.text())));
  }
}
