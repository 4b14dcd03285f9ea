package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.CommandLine;
import dev.skep.manifests.values.InvalidValueException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Normalizes one service to long syntax. */
final class ServiceNormalizer {
  private final FileContext context;
  private final Dialect dialect;
  private final Problems problems;
  private final ServiceEnvironment environment;
  private final ServicePorts ports;

  ServiceNormalizer(FileContext context, Dialect dialect, Problems problems) {
    this.context = context;
    this.dialect = dialect;
    this.problems = problems;
    environment = new ServiceEnvironment(context, dialect, problems);
    ports = new ServicePorts(dialect, problems);
  }

  Mapping normalize(Mapping service) {
    return environment.apply(
        service.withoutMatching((_, value) -> value.isNull()).mapValues(this::value));
  }

  private Tree value(String key, Tree value) {
    return switch (key) {
      case "environment" -> KeyValuePairs.withNulls(value);
      case "labels", "sysctls" -> KeyValuePairs.withEmptyValues(value);
      case "extra_hosts" -> ExtraHosts.normalize(value, dialect);
      case "command", "entrypoint" -> command(value);
      case "env_file", "dns", "dns_search", "tmpfs" -> asList(value);
      case "ports" -> ports.normalize(value);
      case "volumes" -> ServiceMounts.normalize(value, context, problems);
      case "secrets", "configs" -> references((Sequence) value);
      case "networks" -> networks(value);
      case "healthcheck" -> ((Mapping) value).mapValue("test", ServiceNormalizer::test);
      case "logging" -> ((Mapping) value).mapValue("options", KeyValuePairs::withEmptyValues);
      case "build" ->
          dialect.appliesAllKeys()
              ? BuildNormalizer.normalize(build(value), context)
              : build(value);
      case "pre_start", "post_start", "pre_stop" ->
          ((Sequence) value).mapItems(step -> normalize((Mapping) step));
      case "deploy" -> ((Mapping) value).mapValue("labels", KeyValuePairs::withEmptyValues);
      default -> value;
    };
  }

  private Tree command(Tree value) {
    if (!(value instanceof Scalar text)) {
      return value;
    }
    Set<String> warnings = new LinkedHashSet<>();
    try {
      return Sequence.ofStrings(
          text.position(),
          dialect.decodesLikeDockerCli()
              ? CommandLine.split(text.text())
              : CommandLine.splitLines(text.text(), warnings::add));
    } catch (InvalidValueException e) {
      problems.error(text.position(), e.problem());
      return Sequence.ofStrings(text.position(), List.of());
    } finally {
      warnings.forEach(warning -> problems.warning(text.position(), warning));
    }
  }

  private static Tree asList(Tree value) {
    return value instanceof Scalar scalar
        ? new Sequence(scalar.position(), List.of(scalar))
        : value;
  }

  private static Sequence references(Sequence references) {
    return references.mapItems(item ->
        item instanceof Scalar name ? Mapping.empty(name.position()).with("source", name) : item);
  }

  private static Mapping networks(Tree networks) {
    if (networks instanceof Mapping mapping) {
      return mapping;
    }
    LinkedHashMap<String, Entry> entries = new LinkedHashMap<>();
    for (Tree item : networks.items()) {
      entries.put(item.text(), new Entry(item.position(), Scalar.ofNull(item.position())));
    }
    return new Mapping(networks.position(), entries);
  }

  private static Tree test(Tree test) {
    return test instanceof Scalar command
        ? Sequence.ofStrings(command.position(), List.of("CMD-SHELL", command.text()))
        : test;
  }

  private Mapping build(Tree build) {
    return build instanceof Mapping mapping
        ? mapping.mapValue(
            "extra_hosts",
            hosts -> hosts instanceof Scalar ? hosts : ExtraHosts.normalize(hosts, dialect))
        : Mapping.empty(build.position()).with("context", build);
  }
}
