package dev.skep.server.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import com.sun.source.doctree.DocCommentTree;
import com.sun.source.doctree.DocTree;
import com.sun.source.doctree.LinkTree;
import com.sun.source.doctree.LiteralTree;
import com.sun.source.doctree.ParamTree;
import com.sun.source.doctree.TextTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.DocTrees;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import dev.skep.api.wire.rest.ErrorResponse;
import java.io.IOException;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * Generates OpenAPI schemas from the API's records and their Javadoc. The documentation of {@link
 * dev.skep.api.wire.rest} describes the rules.
 */
final class SchemaGenerator {
  static final String REFERENCE_PREFIX = "#/components/schemas/";

  private static final String PACKAGE = ErrorResponse.class.getPackageName() + ".";
  private static final Path SOURCES = Path.of("../api/src/main/java", PACKAGE.replace('.', '/'));

  private static final String REQUIRED = "(required)";
  private static final String ALLOWED_VALUES = "Allowed values:";
  private static final String CONSTANTS = " the constants of this record.";
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");

  /** The package's types, by schema name. */
  private final Map<String, Class<?>> types = new TreeMap<>();

  /** The Javadoc of the types and their fields, by {@code Schema} or {@code Schema#FIELD}. */
  private final Map<String, DocCommentTree> comments = new HashMap<>();

  /** The types that a request body can contain. */
  private final Set<Class<?>> requestTypes = new HashSet<>();

  private SchemaGenerator() {}

  /**
   * Returns the schemas, sorted by name.
   *
   * @param requestBodies the names of the schemas that operations use as a request body
   */
  static Map<String, Object> generate(List<String> requestBodies)
      throws IOException, ReflectiveOperationException {
    SchemaGenerator generator = new SchemaGenerator();
    generator.parseSources();
    for (String name : requestBodies) {
      generator.addRequestType(
          Objects.requireNonNull(generator.types.get(name), "no record has the schema " + name));
    }
    Map<String, Object> schemas = new LinkedHashMap<>();
    for (Class<?> type : generator.types.values()) {
      if (type.isRecord()) {
        schemas.put(schemaName(type), generator.recordSchema(type));
      }
    }
    return schemas;
  }

  private void parseSources() throws IOException, ClassNotFoundException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, UTF_8);
        Stream<Path> paths = Files.list(SOURCES)) {
      var sources =
          files.getJavaFileObjectsFromPaths(
              paths.filter(path -> path.toString().endsWith(".java")).toList());
      JavacTask task =
          (JavacTask) compiler.getTask(null, files, null, List.of("-proc:none"), null, sources);
      for (CompilationUnitTree unit : task.parse()) {
        collect(DocTrees.instance(task), new TreePath(unit), unit.getTypeDecls(), PACKAGE);
      }
    }
  }

  private void collect(DocTrees docs, TreePath parent, List<? extends Tree> members, String prefix)
      throws ClassNotFoundException {
    for (Tree member : members) {
      TreePath path = new TreePath(parent, member);
      if (member instanceof ClassTree declaration) {
        Class<?> type = Class.forName(prefix + declaration.getSimpleName());
        types.put(schemaName(type), type);
        comments.put(schemaName(type), docs.getDocCommentTree(path));
        collect(docs, path, declaration.getMembers(), type.getName() + "$");
      } else if (member instanceof VariableTree field) {
        comments.put(schemaName(prefix) + "#" + field.getName(), docs.getDocCommentTree(path));
      }
    }
  }

  private static String schemaName(Class<?> type) {
    return schemaName(type.getName());
  }

  private static String schemaName(String binaryName) {
    return binaryName.substring(PACKAGE.length()).replace("$", "");
  }

  private void addRequestType(Type type) {
    if (type instanceof ParameterizedType generic) {
      Stream.of(generic.getActualTypeArguments()).forEach(this::addRequestType);
    } else if (type instanceof Class<?> raw && raw.isRecord() && requestTypes.add(raw)) {
      Stream.of(raw.getRecordComponents()).forEach(it -> addRequestType(it.getGenericType()));
    }
  }

  private DocCommentTree comment(String name) {
    return Objects.requireNonNull(comments.get(name), name + " has no Javadoc");
  }

  private Map<String, Object> recordSchema(Class<?> type) throws ReflectiveOperationException {
    DocCommentTree comment = comment(schemaName(type));
    Map<String, String> descriptions = new HashMap<>();
    for (DocTree tag : comment.getBlockTags()) {
      if (tag instanceof ParamTree param) {
        descriptions.put(param.getName().toString(), markdown(type, param.getDescription()));
      }
    }
    List<String> required = new ArrayList<>();
    Map<String, Object> properties = new LinkedHashMap<>();
    for (RecordComponent component : type.getRecordComponents()) {
      String text = descriptions.getOrDefault(component.getName(), "");
      if (requestTypes.contains(type)
          ? text.startsWith(REQUIRED)
          : !isNullable(component.getAnnotatedType())) {
        required.add(component.getName());
      }
      Map<String, Object> property = typeSchema(component.getAnnotatedType());
      describe(property, type, sentence(text.replace(REQUIRED, "").strip()));
      properties.put(component.getName(), property);
    }
    Map<String, Object> schema = new LinkedHashMap<>();
    schema.put("description", markdown(type, comment.getFullBody()));
    schema.put("type", "object");
    if (!required.isEmpty()) {
      schema.put("required", required);
    }
    schema.put("properties", properties);
    return schema;
  }

  private static boolean isNullable(AnnotatedType type) {
    return type.isAnnotationPresent(Nullable.class);
  }

  private Map<String, Object> typeSchema(AnnotatedType annotated) {
    Map<String, Object> schema = new LinkedHashMap<>();
    if (annotated.getType() instanceof Class<?> type && types.containsValue(type)) {
      Map<String, String> reference = Map.of("$ref", REFERENCE_PREFIX + schemaName(type));
      if (isNullable(annotated)) {
        schema.put("oneOf", List.of(reference, Map.of("type", "null")));
      } else {
        schema.putAll(reference);
      }
      return schema;
    }
    JsonType json = JsonType.of(annotated.getType());
    schema.put("type", isNullable(annotated) ? List.of(json.name(), "null") : json.name());
    if (!json.format().isEmpty()) {
      schema.put("format", json.format());
    }
    if (annotated instanceof AnnotatedParameterizedType generic) {
      schema.put(
          json.name().equals("array") ? "items" : "additionalProperties",
          typeSchema(List.of(generic.getAnnotatedActualTypeArguments()).getLast()));
    }
    return schema;
  }

  private record JsonType(String name, String format) {
    static JsonType of(Type type) {
      Class<?> raw = (Class<?>) (type instanceof ParameterizedType it ? it.getRawType() : type);
      if (raw == String.class) {
        return new JsonType("string", "");
      } else if (raw == Instant.class) {
        return new JsonType("string", "date-time");
      } else if (raw == long.class || raw == Long.class) {
        return new JsonType("integer", "int64");
      } else if (raw == int.class || raw == Integer.class) {
        return new JsonType("integer", "int32");
      } else if (raw == double.class || raw == Double.class) {
        return new JsonType("number", "double");
      } else if (raw == boolean.class || raw == Boolean.class) {
        return new JsonType("boolean", "");
      } else if (raw == List.class) {
        return new JsonType("array", "");
      } else if (raw == Map.class || raw == dev.skep.api.wire.json.Tree.class || raw.isRecord()) {
        return new JsonType("object", "");
      }
      throw new AssertionError(type + " has no JSON type; use a type that the API supports");
    }
  }

  /** Adds a property's allowed values and its description. */
  private void describe(Map<String, Object> property, Class<?> owner, String text)
      throws ReflectiveOperationException {
    StringBuilder description = new StringBuilder(text);
    if (text.endsWith(ALLOWED_VALUES + CONSTANTS)) {
      description.setLength(text.length() - CONSTANTS.length());
      description.append('\n');
      List<Object> values = new ArrayList<>();
      for (Field field : owner.getDeclaredFields()) {
        if (Modifier.isPublic(field.getModifiers()) && field.get(null) instanceof String value) {
          DocCommentTree meaning = comment(schemaName(owner) + "#" + field.getName());
          description.append(
              "\n- `%s`: %s".formatted(value, markdown(owner, meaning.getFullBody())));
          values.add(value);
        }
      }
      property.put("enum", values);
    } else if (text.contains(ALLOWED_VALUES)) {
      String values = text.substring(text.indexOf(ALLOWED_VALUES));
      property.put("enum", CODE.matcher(values).results().map(it -> it.group(1)).toList());
    }
    if (!description.isEmpty()) {
      property.put("description", description.toString());
    }
  }

  private static String sentence(String phrase) {
    return phrase.isEmpty()
        ? ""
        : Character.toUpperCase(phrase.charAt(0))
            + phrase.substring(1)
            + (phrase.endsWith(".") ? "" : ".");
  }

  private String markdown(Class<?> scope, List<? extends DocTree> nodes)
      throws ReflectiveOperationException {
    StringBuilder text = new StringBuilder();
    for (DocTree node : nodes) {
      text.append(
          switch (node) {
            case TextTree plain -> plain.getBody();
            case LiteralTree code -> "`" + code.getBody().getBody().strip() + "`";
            case LinkTree link -> link(scope, link.getReference().getSignature());
            default -> " " + paragraphBreak(scope, node) + " ";
          });
    }
    return text.toString().strip().replaceAll("\\s+", " ").replace(" <p> ", "\n\n");
  }

  private static String paragraphBreak(Class<?> scope, DocTree node) {
    if (!node.toString().equals("<p>")) {
      throw new AssertionError("cannot convert %s in %s to Markdown".formatted(node, scope));
    }
    return "<p>";
  }

  /** Returns the name of a linked record's schema, or the value of a linked constant. */
  private String link(Class<?> scope, String signature) throws ReflectiveOperationException {
    String[] parts = signature.split("#", 2);
    for (Class<?> outer = scope; ; outer = outer.getEnclosingClass()) {
      Class<?> type =
          types.get((outer == null ? "" : schemaName(outer)) + parts[0].replace(".", ""));
      if (type != null && parts.length == 1 && type.isRecord()) {
        return "`" + schemaName(type) + "`";
      } else if (type != null && parts.length == 2) {
        for (Field field : type.getDeclaredFields()) {
          if (field.getName().equals(parts[1]) && Modifier.isStatic(field.getModifiers())) {
            field.setAccessible(true);
            return constant(Objects.requireNonNull(field.get(null)));
          }
        }
      }
      if (outer == null) {
        throw new AssertionError(
            "%s links to %s, which API clients cannot see; describe it in words instead"
                .formatted(scope, signature));
      }
    }
  }

  private static String constant(Object value) {
    return switch (value) {
      case List<?> items -> items.stream().map(SchemaGenerator::constant).collect(joining(", "));
      case Number number -> number.toString();
      default -> "`" + value + "`";
    };
  }
}
