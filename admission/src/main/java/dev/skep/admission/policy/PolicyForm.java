package dev.skep.admission.policy;

import dev.skep.api.engine.EngineOptionValidator;
import dev.skep.api.engine.PlaceholderContext;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.EngineOptions.Tuning;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.validation.rules.NodeExpression;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.compose.ComposeService;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts a service to the form that one policy checks (docs/guides/policies.md). Services that
 * run in the same way have the same form, however they spell their settings.
 *
 * <p>A rule can name any spelling of a value. The form therefore uses the spelling that the
 * policy's schema contains, and a standard spelling if it contains none.
 */
final class PolicyForm {
  /** The engine's CFS period if only a quota is set, in microseconds. */
  private static final long DEFAULT_CPU_PERIOD = 100_000;

  private static final Set<String> TRUE = Set.of("1", "t", "true");
  private static final Set<String> FLAGS = Set.of("no-new-privileges", "writable-cgroups");
  private static final Pattern NUMERIC_ID = Pattern.compile("\\+?0*([0-9]{1,10})");

  /** The strings in the schema, without its keys. */
  private final List<String> literals;

  /** The schema without backslashes, so that a search also finds the text in patterns. */
  private final String text;

  private PolicyForm(String schema) {
    literals = literals(JsonReader.read(schema)).toList();
    text = schema.replace("\\", "");
  }

  private static Stream<String> literals(Tree value) {
    return value instanceof Scalar scalar
        ? Stream.of(scalar).filter(Scalar::isText).map(Scalar::text)
        : Stream.concat(value.items().stream(), value.fields().values().stream())
            .flatMap(PolicyForm::literals);
  }

  /** Returns the Compose definition of a service for a policy's schema, which is given as JSON. */
  static Tree of(ServiceSpec spec, String schema) {
    ServiceSpec expanded =
        spec.withTask(
            spec.task()
                .withContainer(PlaceholderContext.expandConstants(spec))
                .withPlacement(withRequireAsConstraints(spec.task().placement())));
    return new PolicyForm(schema).normalize((Mapping) ComposeService.of(expanded), spec);
  }

  /** A policy about constraints must also apply to their equivalents in {@code require}. */
  private static Placement withRequireAsConstraints(Placement placement) {
    Stream<String> required =
        placement.require().stream()
            .flatMap(text -> NodeExpression.parse(text).stream())
            .flatMap(it ->
                it.positive() || it.values().isEmpty()
                    ? Stream.of(it.normalize().text())
                    : it.values().stream().map(value -> it.key() + " != " + value));
    return placement.withConstraints(
        Stream.concat(placement.constraints().stream(), required).toList());
  }

  private Tree normalize(Mapping service, ServiceSpec spec) {
    return service
        .mapValue("image", value -> spell(value, this::image))
        .mapValue("user", value -> spell(value, this::user))
        .mapValue("cap_add", PolicyForm::capabilities)
        .mapValue("security_opt", each(value -> spell(value, this::securityOption)))
        .mapValue("volumes", each(mapping(this::mount)))
        .mapValue("devices", each(mapping(this::paths)))
        .mapValue("sysctls", PolicyForm::sysctls)
        .mapValue("memswap_limit", this::limit)
        .mapValue(
            "ulimits",
            mapping(limits ->
                limits.mapValues(
                    (_, ulimit) -> ((Mapping) ulimit).mapValues((_, value) -> limit(value)))))
        .mapValue("deploy", mapping(deploy -> deploy(deploy, spec)));
  }

  private Mapping deploy(Mapping deploy, ServiceSpec spec) {
    Mapping counted =
        spec.mode() instanceof Mode.ReplicatedJob job && !spec.isTriggeredJob()
            ? deploy.with("replicas", Tree.of(job.totalCompletions()))
            : deploy;
    return counted
        .mapValue(
            "placement",
            mapping(placement -> placement.mapValue("constraints", each(this::constraint))))
        .mapValue(
            "resources",
            mapping(resources ->
                resources
                    .mapValue(
                        "limits",
                        mapping(
                            limits -> limits(limits, spec.task().container().engine().tuning())))
                    .mapValue(
                        "reservations",
                        mapping(reserved ->
                            reserved.mapValue(
                                "devices",
                                each(
                                    mapping(
                                        request -> request.mapValue("count", this::limit))))))));
  }

  private static Mapping limits(Mapping limits, Tuning tuning) {
    Mapping set = limits.at("pids").number() < 0 ? limits.without("pids") : limits;
    if (tuning.cpuQuota() <= 0) {
      return set;
    }
    long period = tuning.cpuPeriod() > 0 ? tuning.cpuPeriod() : DEFAULT_CPU_PERIOD;
    BigDecimal cpus =
        BigDecimal.valueOf(tuning.cpuQuota())
            .divide(BigDecimal.valueOf(period), 9, RoundingMode.UP);
    return set.with("cpus", Tree.number(cpus.stripTrailingZeros().toPlainString()));
  }

  /** A negative limit means no limit, so it must not satisfy a maximum. */
  private Tree limit(Tree value) {
    return value.number() < 0 && !text.contains(":-1") && !text.contains("[-1")
        ? Tree.of(Long.MAX_VALUE)
        : value;
  }

  /** Returns the schema's own spelling of a value, or else the standard one. */
  private Tree spell(Tree value, UnaryOperator<String> standard) {
    String normalized = standard.apply(value.text());
    return Tree.of(
        literals.stream()
            .filter(literal -> standard.apply(literal).equals(normalized))
            .findFirst()
            .orElse(normalized));
  }

  private String image(String reference) {
    if (PushedImage.matches(reference)) {
      return reference;
    }
    ImageName name = ImageName.of(ImageName.of(reference).familiar().withDefaultTag());
    String path = name.path();
    String version = name.toString().substring(name.repository().length());
    if (!name.registry().equals(RegistryName.DOCKER_HUB)) {
      return name.registry().host().toLowerCase(Locale.ROOT) + "/" + path + version;
    }
    return text.contains("docker.io")
        ? "docker.io/" + (path.contains("/") ? "" : "library/") + path + version
        : path + version;
  }

  /** User 0 is root with any group. The engine also uses it if only a group is given. */
  private String user(String value) {
    String root = text.contains("root") ? "root" : "0";
    String normalized =
        Arrays.stream(value.split(":", 2))
            .map(part -> {
              Matcher number = NUMERIC_ID.matcher(part);
              String id = number.matches() ? number.group(1) : part;
              return id.equals("0") || id.equals("root") ? root : id;
            })
            .collect(Collectors.joining(":"));
    return normalized.startsWith(root + ":") || normalized.startsWith(":") ? root : normalized;
  }

  private static Tree capabilities(Tree added) {
    List<String> names = added.strings().stream().map(String::strip).toList();
    return Tree.ofStrings(names.contains("ALL") ? EngineOptionValidator.CAPABILITIES : names);
  }

  private String securityOption(String option) {
    String[] parts = option.split("[=:]", 2);
    String separator = text.contains(parts[0] + ":") ? ":" : "=";
    if (FLAGS.contains(parts[0])) {
      return parts[0]
          + separator
          + (parts.length == 1 || TRUE.contains(parts[1].toLowerCase(Locale.ROOT)));
    }
    return String.join(separator, parts);
  }

  private static Tree sysctls(Tree sysctls) {
    Map<String, Tree> dotted = new LinkedHashMap<>();
    sysctls.fields().forEach((name, value) -> dotted.put(name.replace('/', '.'), value));
    return Tree.of(dotted);
  }

  /** A volume of the local driver with the option {@code bind} is a bind mount of its device. */
  private Mapping mount(Mapping mount) {
    Tree options = mount.at("volume_options");
    boolean binds =
        Set.of("", VolumeOptions.LOCAL).contains(mount.text("volume_driver"))
            && Arrays.stream(options.at("o").text().split(","))
                .map(String::strip)
                .anyMatch(option -> option.equals("bind") || option.equals("rbind"));
    return paths(
        binds
            ? mount
                .with("type", Tree.of("bind"))
                .with("source", Tree.of(options.at("device").text()))
            : mount);
  }

  private Mapping paths(Mapping mount) {
    return mount
        .mapValue("source", value -> spell(value, this::path))
        .mapValue("target", value -> spell(value, this::path));
  }

  /** Resolves an absolute path without the file system. On Linux, /var/run is a link to /run. */
  private String path(String path) {
    if (!path.startsWith("/")) {
      return path;
    }
    List<String> segments = new ArrayList<>();
    for (String segment : path.split("/", -1)) {
      if (segment.equals("..") && !segments.isEmpty()) {
        segments.removeLast();
      } else if (!Set.of("", ".", "..").contains(segment)) {
        segments.add(segment);
      }
      if (segments.equals(List.of("var", "run"))) {
        segments.removeFirst();
      }
    }
    boolean linked =
        !segments.isEmpty() && segments.getFirst().equals("run") && text.contains("/var/run");
    return (linked ? "/var/" : "/") + String.join("/", segments);
  }

  /** The scheduler ignores the case of a constraint's value. */
  private Tree constraint(Tree value) {
    return spell(
        value,
        constraint ->
            NodeExpression.parseConstraint(constraint)
                .or(() -> NodeExpression.parse(constraint))
                .map(parsed -> parsed.normalize().text())
                .orElse(constraint));
  }

  private static UnaryOperator<Tree> each(UnaryOperator<Tree> mapper) {
    return list -> Tree.of(list.items().stream().map(mapper).toList());
  }

  private static UnaryOperator<Tree> mapping(UnaryOperator<Mapping> mapper) {
    return value -> mapper.apply((Mapping) value);
  }
}
