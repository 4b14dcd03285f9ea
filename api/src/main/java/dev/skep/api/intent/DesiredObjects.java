package dev.skep.api.intent;

import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * All objects declared by the manifests of an apply set. They are applied atomically.
 *
 * @param objects the objects, without duplicates and in the order of {@link ManifestKind}; objects
 *     of one kind keep the given order
 */
public record DesiredObjects(List<DesiredObject> objects) {
  public DesiredObjects {
    objects = objects.stream().sorted(Comparator.comparing(DesiredObject::kind)).toList();
  }

  /** Creates an instance that contains the given objects. */
  public static DesiredObjects of(DesiredObject... objects) {
    return new DesiredObjects(List.of(objects));
  }

  /** Returns the kind and name of each object, with dependencies first. */
  public List<ObjectName> names() {
    return objects.stream()
        .map(object -> new ObjectName(object.kind().storedKind(), object.name()))
        .toList();
  }

  /** Returns the objects of one type. */
  public <T extends DesiredObject> List<T> all(Class<T> type) {
    return objects.stream().filter(type::isInstance).map(type::cast).toList();
  }

  /** Returns the stacks. */
  public List<DesiredStack> stacks() {
    return all(DesiredStack.class);
  }

  /** Returns the secrets that do not belong to a stack. */
  public List<DesiredPayload> secrets() {
    return payloads(ManifestKind.SECRET);
  }

  /** Returns the configs that do not belong to a stack. */
  public List<DesiredPayload> configs() {
    return payloads(ManifestKind.CONFIG);
  }

  private List<DesiredPayload> payloads(ManifestKind kind) {
    return all(StandalonePayload.class).stream()
        .filter(object -> object.kind() == kind)
        .map(StandalonePayload::payload)
        .toList();
  }

  /** Returns a copy in which the given stacks replace all stacks. */
  public DesiredObjects withStacks(List<DesiredStack> stacks) {
    Stream<DesiredObject> others = objects.stream().filter(it -> it.kind() != ManifestKind.STACK);
    return new DesiredObjects(Stream.concat(others, stacks.stream()).toList());
  }

  /**
   * Returns a copy in which every secret is replaced, including those of stacks.
   *
   * @param replacement receives the name of the secret's stack, or an empty string, and the secret
   */
  public DesiredObjects mapSecrets(BiFunction<String, DesiredPayload, DesiredPayload> replacement) {
    return new DesiredObjects(objects.stream().map(it -> mapSecrets(it, replacement)).toList());
  }

  private static DesiredObject mapSecrets(
      DesiredObject object, BiFunction<String, DesiredPayload, DesiredPayload> replacement) {
    return switch (object) {
      case StandalonePayload secret when secret.kind() == ManifestKind.SECRET ->
          new StandalonePayload(
              secret.kind(), replacement.apply("", secret.payload()), secret.templateDriver());
      case DesiredStack stack ->
          stack.withSecrets(
              stack.secrets().stream().map(it -> replacement.apply(stack.name(), it)).toList());
      default -> object;
    };
  }
}
