package dev.skep.api.model;

import dev.skep.api.value.NameRules;
import java.util.stream.Stream;

/**
 * An item of a stack's {@code x-skep.depends_on}, which is written as {@code STACK} or {@code
 * STACK/SERVICE}.
 *
 * @param service the service's key in the other stack's file, or empty for all of its services
 */
public record StackDependency(String stack, String service) {
  /** Maximum number of dependencies of one stack. Each service stores all of them. */
  public static final int MAX_PER_STACK = 32;

  /** Splits an item without validating it. */
  public static StackDependency parse(String text) {
    int slash = text.indexOf('/');
    return slash < 0
        ? new StackDependency(text, "")
        : new StackDependency(text.substring(0, slash), text.substring(slash + 1));
  }

  /** Returns the dependencies that a service has from its stack. */
  public static Stream<StackDependency> of(ServiceSpec spec) {
    return spec.stackDependencies().stream().map(StackDependency::parse);
  }

  /** Returns the service's name in the cluster. The item must name a service. */
  public String serviceName() {
    return NameRules.toObjectName(stack + "_" + service);
  }

  /** Returns whether this item selects a service. */
  public boolean selects(ServiceSpec other) {
    return stack.equals(Stack.nameIn(other.labels()))
        && (service.isEmpty() || serviceName().equals(other.name()));
  }

  /** Returns the item as in {@code stack data} or {@code service data_db}. */
  public String describe() {
    return service.isEmpty() ? "stack " + stack : "service " + serviceName();
  }
}
