package dev.skep.cli.command.base;

import static dev.skep.cli.command.base.ClassFileAnnotations.bool;
import static dev.skep.cli.command.base.ClassFileAnnotations.classFile;
import static dev.skep.cli.command.base.ClassFileAnnotations.elements;
import static dev.skep.cli.command.base.ClassFileAnnotations.string;
import static dev.skep.cli.command.base.ClassFileAnnotations.strings;
import static dev.skep.cli.command.base.ClassFileAnnotations.type;

import java.lang.classfile.Annotation;
import java.lang.classfile.AnnotationElement;
import java.lang.classfile.AnnotationValue;
import java.lang.classfile.FieldModel;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.IGetter;
import picocli.CommandLine.Model.ISetter;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Range;

/**
 * Builds picocli's model of a command from its {@code @Command}, {@code @Option},
 * {@code @Parameters} and {@code @Mixin} annotations.
 *
 * <p>picocli reads annotations by reflection, for which the JVM generates proxy classes at every
 * start. That takes a third of a short command's time, so this class reads them from the class
 * files. It supports annotations on classes and fields, and rejects attributes that it does not
 * know. {@code CommandSpecReaderTest} compares its result with picocli's for every command.
 */
final class CommandSpecReader {
  private static final String PICOCLI = "Lpicocli/CommandLine$";

  private CommandSpecReader() {}

  /** Returns the summary of a command, from the annotation of the command's own class. */
  static CommandSummary readSummary(String name, Subcommand command) {
    List<String> aliases = List.of();
    String description = "";
    for (AnnotationElement attribute : commandAttributes(command.getClass())) {
      if (attribute.name().equalsString("aliases")) {
        aliases = List.of(strings(attribute.value()));
      } else if (attribute.name().equalsString("description")) {
        description = String.join(" ", strings(attribute.value()));
      }
    }
    return new CommandSummary(name, aliases, description);
  }

  /**
   * Returns the model of a command or mixin. Its options and parameters write to the object's
   * fields.
   *
   * @throws IllegalStateException if an annotation or attribute is not supported
   */
  static CommandSpec read(Object command) {
    CommandSpec spec = CommandSpec.wrapWithoutInspection(command);
    for (Class<?> type : hierarchy(command)) {
      commandAttributes(type).forEach(attribute -> setAttribute(spec, attribute));
      for (FieldModel field : classFile(type).fields()) {
        for (Annotation annotation : ClassFileAnnotations.of(field)) {
          if (annotation.className().stringValue().startsWith(PICOCLI)) {
            String name = field.fieldName().stringValue();
            try {
              addField(spec, annotation, new Binding(command, type.getDeclaredField(name)));
            } catch (ReflectiveOperationException e) {
              throw new IllegalStateException("cannot bind " + type.getName() + "." + name, e);
            }
          }
        }
      }
    }
    return spec;
  }

  /** Returns the classes of an object, superclasses first. */
  private static List<Class<?>> hierarchy(Object command) {
    List<Class<?>> types = new ArrayList<>();
    for (Class<?> type = command.getClass(); type != Object.class; type = type.getSuperclass()) {
      types.addFirst(type);
    }
    return types;
  }

  private static List<AnnotationElement> commandAttributes(Class<?> type) {
    for (Annotation annotation : ClassFileAnnotations.of(classFile(type))) {
      if (annotation.className().equalsString(PICOCLI + "Command;")) {
        return annotation.elements();
      }
    }
    return List.of();
  }

  private static void setAttribute(CommandSpec spec, AnnotationElement attribute) {
    AnnotationValue value = attribute.value();
    switch (attribute.name().stringValue()) {
      case "name" -> spec.name(string(value));
      case "aliases" -> spec.aliases(strings(value));
      case "description" -> spec.usageMessage().description(strings(value));
      case "hidden" -> spec.usageMessage().hidden(bool(value));
      case "synopsisSubcommandLabel" -> spec.usageMessage().synopsisSubcommandLabel(string(value));
      default -> throw unsupported(attribute.name(), spec.userObject().getClass());
    }
  }

  private static void addField(CommandSpec spec, Annotation annotation, Binding binding)
      throws ReflectiveOperationException {
    switch (annotation.className().stringValue()) {
      case PICOCLI + "Option;" -> spec.addOption(option(annotation, binding));
      case PICOCLI + "Parameters;" -> spec.addPositional(parameter(annotation, binding));
      case PICOCLI + "Mixin;" -> spec.addMixin(binding.field().getName(), read(binding.get()));
      default -> throw unsupported(annotation.className(), binding.field());
    }
  }

  private static OptionSpec option(Annotation annotation, Binding binding)
      throws ReflectiveOperationException {
    OptionSpec.Builder option = OptionSpec.builder(new String[0]);
    option
        .type(binding.field().getType())
        .auxiliaryTypes(binding.elementTypes())
        .paramLabel(binding.label())
        .initialValue(binding.get())
        .userObject(binding.field())
        .getter(binding)
        .setter(binding);
    for (AnnotationElement attribute : annotation.elements()) {
      AnnotationValue value = attribute.value();
      switch (attribute.name().stringValue()) {
        case "names" -> option.names(strings(value));
        case "arity" -> option.arity(string(value));
        case "completionCandidates" -> option.completionCandidates(candidates(value));
        case "converter" -> option.converters(converters(value));
        case "description" -> option.description(strings(value));
        case "fallbackValue" -> option.fallbackValue(string(value));
        case "hidden" -> option.hidden(bool(value));
        case "negatable" -> option.negatable(bool(value));
        case "paramLabel" -> option.paramLabel(string(value));
        case "required" -> option.required(bool(value));
        case "split" -> option.splitRegex(string(value));
        case "usageHelp" -> option.usageHelp(bool(value));
        case "versionHelp" -> option.versionHelp(bool(value));
        default -> throw unsupported(attribute.name(), binding.field());
      }
    }
    return option.build();
  }

  private static PositionalParamSpec parameter(Annotation annotation, Binding binding)
      throws ReflectiveOperationException {
    PositionalParamSpec.Builder parameter = PositionalParamSpec.builder();
    parameter
        .type(binding.field().getType())
        .auxiliaryTypes(binding.elementTypes())
        .paramLabel(binding.label())
        .initialValue(binding.get())
        .userObject(binding.field())
        .getter(binding)
        .setter(binding);
    // These are picocli's defaults for an annotated field.
    boolean repeats = Collection.class.isAssignableFrom(binding.field().getType());
    parameter.index(repeats ? "*" : "0+");
    parameter.arity(Range.valueOf(repeats ? "0..1" : "1").unspecified(true));
    for (AnnotationElement attribute : annotation.elements()) {
      AnnotationValue value = attribute.value();
      switch (attribute.name().stringValue()) {
        case "index" -> parameter.index(string(value));
        case "arity" -> parameter.arity(string(value));
        case "completionCandidates" -> parameter.completionCandidates(candidates(value));
        case "converter" -> parameter.converters(converters(value));
        case "description" -> parameter.description(strings(value));
        case "hidden" -> parameter.hidden(bool(value));
        case "hideParamSyntax" -> parameter.hideParamSyntax(bool(value));
        case "paramLabel" -> parameter.paramLabel(string(value));
        default -> throw unsupported(attribute.name(), binding.field());
      }
    }
    return parameter.required(parameter.arity().min() > 0).build();
  }

  private static ITypeConverter<?>[] converters(AnnotationValue types)
      throws ReflectiveOperationException {
    List<ITypeConverter<?>> converters = new ArrayList<>();
    for (AnnotationValue type : elements(types)) {
      converters.add((ITypeConverter<?>) instantiate(type));
    }
    return converters.toArray(new ITypeConverter<?>[0]);
  }

  @SuppressWarnings("unchecked") // The annotation's attribute has this bound.
  private static Iterable<String> candidates(AnnotationValue type)
      throws ReflectiveOperationException {
    return (Iterable<String>) instantiate(type);
  }

  private static Object instantiate(AnnotationValue type) throws ReflectiveOperationException {
    Constructor<?> constructor = type(type).getDeclaredConstructor();
    constructor.setAccessible(true);
    return constructor.newInstance();
  }

  private static IllegalStateException unsupported(CharSequence name, Object location) {
    return new IllegalStateException(
        "%s uses '%s', which is not supported: add it to CommandSpecReader"
            .formatted(location, name));
  }

  /** Gives picocli access to an annotated field. */
  private record Binding(Object owner, Field field) implements IGetter, ISetter {
    Binding {
      field.setAccessible(true);
    }

    String label() {
      return "<" + field.getName() + ">";
    }

    /** Returns the type arguments of a generic field, or else the field's own type. */
    Class<?>[] elementTypes() {
      return field.getGenericType() instanceof ParameterizedType generic
          ? Arrays.stream(generic.getActualTypeArguments())
              .map(argument -> (Class<?>) argument)
              .toArray(Class<?>[]::new)
          : new Class<?>[] {field.getType()};
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Declared by picocli.
    public <T> T get() throws IllegalAccessException {
      return (T) field.get(owner);
    }

    @Override
    public <T> T set(T value) throws IllegalAccessException {
      T previous = get();
      field.set(owner, value);
      return previous;
    }
  }
}
