package dev.skep.api.access;

import dev.skep.api.model.Access;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import java.util.stream.Stream;

/**
 * Decides which names belong to a deployer's stacks. A stack's objects are named {@code
 * STACK_NAME}, but both parts can contain underscores, so {@code a_b_data} can belong to the stack
 * {@code a} or {@code a_b}. Only the nodes know the owner of an existing volume, so they check it
 * again before they create a container.
 */
public record StackNames(ClusterState state, Access access) {
  private static final String SERVICE_NAME = "{{.Service.Name}}";

  /** Returns whether a stack may create an object with this name. */
  public boolean mayCreate(String stack, String name) {
    return name.startsWith(stack + "_") && !isClaimedByLongerStack(new Name(name, false), stack);
  }

  /** Returns whether every volume that a mount can refer to belongs to a stack of the deployer. */
  boolean mayMount(String stack, ServiceSpec spec, Mount mount) {
    Name name = Name.of(spec, mount);
    if (!access.manages(stack) || !name.text().startsWith(stack + "_")) {
      return false;
    }
    // A stack that is created later cannot take a volume away from the service that has it.
    boolean alreadyMounted =
        !name.isPrefix()
            && state.idByName(Kind.SERVICE, spec.name()).flatMap(state::spec).stream()
                .flatMap(Name::ofVolumes)
                .anyMatch(name::equals);
    return alreadyMounted || !(isClaimedByLongerStack(name, stack) || isMountedByOtherStack(name));
  }

  private boolean isClaimedByLongerStack(Name name, String owner) {
    boolean isAmbiguous = name.isPrefix() || name.text().lastIndexOf('_') > owner.length();
    return isAmbiguous
        && knownStacks()
            .filter(stack -> stack.length() > owner.length())
            .filter(stack -> name.overlaps(new Name(stack + "_", true)))
            .anyMatch(stack -> !access.manages(stack));
  }

  private Stream<String> knownStacks() {
    return Stream.concat(
        state.activeStackNames().stream(),
        Stream.of(Kind.STACK, Kind.REMOVED_STACK)
            .flatMap(state::resources)
            .map(stack -> stack.meta().name()));
  }

  /** Returns whether a service mounts the volume under the name of an unmanaged stack. */
  private boolean isMountedByOtherStack(Name name) {
    return name.stacks()
        .filter(stack -> !access.manages(stack))
        .flatMap(this::servicesOf)
        .flatMap(Name::ofVolumes)
        .anyMatch(name::overlaps);
  }

  private Stream<ServiceSpec> servicesOf(String stack) {
    return Stream.concat(
        state.activeSpecs().filter(spec -> stack.equals(Stack.nameIn(spec.labels()))),
        state
            .idByName(Kind.REMOVED_STACK, stack)
            .flatMap(id -> state.resource(Kind.REMOVED_STACK, id))
            .stream()
            .flatMap(copy -> ((RemovedStack) copy).services().stream()));
  }

  /**
   * A name or, for a template, all names that start with its constant part.
   *
   * @param isPrefix whether any characters can follow the text
   */
  private record Name(String text, boolean isPrefix) {
    static Name of(ServiceSpec spec, Mount mount) {
      String source =
          mount.source().startsWith(SERVICE_NAME)
              ? spec.name() + mount.source().substring(SERVICE_NAME.length())
              : mount.source();
      int placeholder = source.indexOf("{{");
      return placeholder < 0
          ? new Name(source, false)
          : new Name(source.substring(0, placeholder), true);
    }

    static Stream<Name> ofVolumes(ServiceSpec spec) {
      return spec.task().container().mounts().stream()
          .filter(mount -> mount.type() == Mount.Type.VOLUME)
          .map(mount -> of(spec, mount));
    }

    /** Returns the stacks that could have an object with this name, shortest first. */
    Stream<String> stacks() {
      return Stream.iterate(
              text.indexOf('_'),
              end -> end >= 0 && end <= NameRules.MAX_OBJECT_NAME_LENGTH,
              end -> text.indexOf('_', end + 1))
          .map(end -> text.substring(0, end));
    }

    boolean overlaps(Name other) {
      return text.equals(other.text)
          || (isPrefix && other.text.startsWith(text))
          || (other.isPrefix && text.startsWith(other.text));
    }
  }
}
