package dev.skep.manifests.normalize;

import dev.skep.api.intent.UnsetValue;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.IncompleteValues;
import dev.skep.manifests.tree.Problems;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * Builds a container's environment from its env files, in order, and then from {@code environment},
 * which takes precedence. A variable without a value inherits its value from the environment in
 * which the manifest is read, if it is set there. The Docker CLI also does this for a variable with
 * an empty value.
 */
final class ServiceEnvironment {
  private static final String ENV_FILE_KEY = "env_file";
  private static final String ENVIRONMENT_KEY = "environment";

  private final FileContext context;
  private final Dialect dialect;
  private final EnvFiles reader;
  private final IncompleteValues incomplete;

  ServiceEnvironment(FileContext context, Dialect dialect, Problems problems) {
    this.context = context;
    this.dialect = dialect;
    reader = new EnvFiles(context, dialect, problems);
    incomplete = problems.incomplete();
  }

  /**
   * Returns the service with all variables merged into {@code environment}. In strict mode, {@code
   * env_file} is kept, as in the output of {@code docker stack config}. Otherwise it lists only the
   * missing files, which are reported later if the service is enabled.
   */
  Mapping apply(Mapping service) {
    LinkedHashMap<String, Entry> variables = new LinkedHashMap<>();
    List<Tree> missing = new ArrayList<>();
    EnvFiles.Format format = reader.formatFor(service);
    for (Tree file : service.at(ENV_FILE_KEY).items()) {
      reader
          .load(file, format, service.mappingOrEmpty(ENVIRONMENT_KEY), variables)
          .ifPresent(missing::add);
    }
    variables.putAll(service.mappingOrEmpty(ENVIRONMENT_KEY).mapValues(this::resolve).entries());
    Mapping resolved =
        variables.isEmpty()
            ? service.without(ENVIRONMENT_KEY)
            : service.with(ENVIRONMENT_KEY, new Mapping(service.position(), variables));
    return dialect.decodesLikeDockerCli() ? resolved : withoutFiles(resolved, missing);
  }

  private static Mapping withoutFiles(Mapping service, List<Tree> missing) {
    Mapping stripped = EnvFiles.withoutFormat(service);
    return missing.isEmpty()
        ? stripped.without(ENV_FILE_KEY)
        : stripped.with(ENV_FILE_KEY, new Sequence(missing.getFirst().position(), missing));
  }

  private Tree resolve(String name, Tree value) {
    boolean inherits = dialect.decodesLikeDockerCli() ? value.text().isEmpty() : value.isNull();
    return inherits
        ? context
            .variables()
            .reportingIncomplete(
                _ -> incomplete.add(value.position(), name, UnsetValue.Origin.ENV_FILE))
            .lookup(name)
            .<Tree>map(text -> Scalar.text(value.position(), text))
            .orElse(value)
        : value;
  }
}
