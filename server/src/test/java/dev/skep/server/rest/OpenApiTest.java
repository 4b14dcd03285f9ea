package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.SignIn;
import dev.skep.server.rest.QueryParameters.Type;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.representer.StandardRepresenter;

/**
 * Checks that the OpenAPI document matches the daemon's routes and the API records. Run it with
 * {@code -Dskep.docs.write=true} to regenerate the schemas.
 */
class OpenApiTest {
  private static final Path DOCUMENT = Path.of("../api/src/main/openapi/skep.yaml");
  private static final String GENERATED =
      "  # OpenApiTest generates the rest of this file from the records in dev."
          + "skep.api.wire.rest. Do not edit it.\n";

  private final Map<?, ?> document = read();

  private static Map<?, ?> read() {
    try {
      return map(
          new Load(LoadSettings.builder().build()).loadFromString(Files.readString(DOCUMENT)));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static Map<?, ?> map(Object value) {
    return (Map<?, ?>) value;
  }

  private static Object at(Map<?, ?> map, String... path) {
    Object value = map;
    for (String step : path) {
      value = map(value).get(step);
      assertThat(value).as("%s in %s", step, String.join("/", path)).isNotNull();
    }
    return value;
  }

  @Test
  void documentedRoutesMatchImplementedRoutes() throws IllegalAccessException {
    Set<String> described = new TreeSet<>();
    map(at(document, "paths"))
        .forEach((path, methods) ->
            map(methods)
                .keySet()
                .forEach(method ->
                    described.add(method.toString().toUpperCase(Locale.ROOT) + " " + path)));
    Set<String> routes = new TreeSet<>();
    NativeApi.routes().forEach(route -> routes.add(route.method() + " " + route.path()));
    for (Field path : SignIn.class.getFields()) {
      assertThat(SignIn.isPath("/skep/v1" + path.get(null))).as("%s", path).isTrue();
      routes.add("POST " + path.get(null));
    }
    assertThat(described).isEqualTo(routes);
  }

  @Test
  void operationsHaveUniqueIdsAndDeclareTheirPathParameters() {
    Set<Object> names = new HashSet<>();
    map(at(document, "paths"))
        .forEach((path, methods) ->
            map(methods)
                .forEach((method, operation) -> {
                  assertThat(names.add(at(map(operation), "operationId"))).as("%s", path).isTrue();
                  assertThat(parameters(map(operation), "path"))
                      .as("%s %s", method, path)
                      .isEqualTo(parametersOf(path.toString()));
                }));
  }

  @Test
  void routesAcceptDryRunsWhereTheyAreDocumented() {
    for (ApiRoute route : NativeApi.routes()) {
      String method = route.method().name().toLowerCase(Locale.ROOT);
      assertThat(route.dryRun())
          .as("%s %s", method, route.path())
          .isEqualTo(dryRunOption(map(at(document, "paths", route.path(), method))));
    }
  }

  @Test
  void changesAcceptTheDocumentedQueryParameters() {
    for (ApiRoute route : NativeApi.routes().stream().filter(ApiRoute::makesChanges).toList()) {
      String method = route.method().name().toLowerCase(Locale.ROOT);
      Map<String, Type> documented = new HashMap<>(QueryParameters.COMMON.types());
      declarations(map(at(document, "paths", route.path(), method)), "query")
          .forEach(it -> documented.put(at(it, "name").toString(), typeOf(it)));

      assertThat(route.parameters().types())
          .as("%s %s", method, route.path())
          .containsExactlyInAnyOrderEntriesOf(documented);
    }
  }

  private static Type typeOf(Map<?, ?> parameter) {
    return switch (at(parameter, "schema", "type").toString()) {
      case "boolean" -> Type.FLAG;
      case "array" -> Type.LIST;
      default -> Type.VALUE;
    };
  }

  @Test
  void commandsReadABodyWhereItIsDocumented() {
    for (ApiRoute route : NativeApi.routes()) {
      if (route instanceof ApiRoute.Command command) {
        String method = route.method().name().toLowerCase(Locale.ROOT);
        assertThat(command.readsBody())
            .as("%s %s", method, route.path())
            .isEqualTo(map(at(document, "paths", route.path(), method)).containsKey("requestBody"));
      }
    }
  }

  private DryRunOption dryRunOption(Map<?, ?> operation) {
    if (parameters(operation, "query").contains("dryRun")) {
      return DryRunOption.QUERY;
    }
    boolean inBody =
        references(operation.get("requestBody"))
            .map(reference -> resolve(document, reference).get("properties"))
            .anyMatch(it -> it instanceof Map<?, ?> fields && fields.containsKey("dryRun"));
    return inBody ? DryRunOption.BODY : DryRunOption.NONE;
  }

  private List<String> parameters(Map<?, ?> operation, String location) {
    return declarations(operation, location).map(it -> at(it, "name").toString()).toList();
  }

  private Stream<Map<?, ?>> declarations(Map<?, ?> operation, String location) {
    if (!operation.containsKey("parameters")) {
      return Stream.empty();
    }
    return ((List<?>) at(operation, "parameters"))
        .stream()
            .<Map<?, ?>>map(parameter -> resolve(map(parameter)))
            .filter(parameter -> at(parameter, "in").equals(location));
  }

  private Map<?, ?> resolve(Map<?, ?> object) {
    return object.get("$ref") instanceof String reference ? resolve(document, reference) : object;
  }

  private static Map<?, ?> resolve(Map<?, ?> root, String reference) {
    return map(at(root, reference.substring("#/".length()).split("/")));
  }

  private static List<String> parametersOf(String path) {
    return Pattern.compile("\\{(\\w+)}").matcher(path).results().map(m -> m.group(1)).toList();
  }

  @Test
  void schemasAreUpToDateAndReferencesResolve() throws IOException, ReflectiveOperationException {
    List<String> requestBodies =
        map(at(document, "paths")).values().stream()
            .flatMap(methods -> map(methods).values().stream())
            .flatMap(operation -> references(map(operation).get("requestBody")))
            .filter(reference -> reference.startsWith(SchemaGenerator.REFERENCE_PREFIX))
            .map(reference -> reference.substring(SchemaGenerator.REFERENCE_PREFIX.length()))
            .toList();
    String actual = Files.readString(DOCUMENT);
    assertThat(actual.indexOf(GENERATED)).as("the position of '%s'", GENERATED).isPositive();
    String expected =
        actual.substring(0, actual.indexOf(GENERATED) + GENERATED.length())
            + toYaml(Map.of("schemas", SchemaGenerator.generate(requestBodies))).indent(2);
    expected = expected.replaceAll("(?m)^ +$", "");
    if (Boolean.getBoolean("skep.docs.write")) {
      Files.writeString(DOCUMENT, expected);
    } else if (!actual.equals(expected)) {
      throw new AssertionError(
          "the schemas in skep.yaml are out of date; run"
              + " 'make test-one TEST=OpenApiTest TEST_FLAGS=-Dskep.docs.write=true'");
    }
    Map<?, ?> current = read();
    references(current).forEach(reference -> resolve(current, reference));
  }

  private static Stream<String> references(@Nullable Object node) {
    return switch (node) {
      case Map<?, ?> map when map.get("$ref") instanceof String reference -> Stream.of(reference);
      case Map<?, ?> map -> map.values().stream().flatMap(OpenApiTest::references);
      case List<?> list -> list.stream().flatMap(OpenApiTest::references);
      case null, default -> Stream.empty();
    };
  }

  private static String toYaml(Object value) {
    DumpSettings settings =
        DumpSettings.builder()
            .setDefaultFlowStyle(FlowStyle.BLOCK)
            .setIndicatorIndent(2)
            .setIndentWithIndicator(true)
            .setWidth(100)
            .build();
    StandardRepresenter inlineLists =
        new StandardRepresenter(settings) {
          @Override
          protected Node representSequence(Tag tag, Iterable<?> items, FlowStyle style) {
            boolean scalars = items.iterator().next() instanceof String;
            return super.representSequence(tag, items, scalars ? FlowStyle.FLOW : style);
          }
        };
    return new Dump(settings, inlineLists).dumpToString(value);
  }
}
