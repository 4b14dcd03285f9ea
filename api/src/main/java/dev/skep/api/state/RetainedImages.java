package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PushedImage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Determines which images the cluster must keep. */
public final class RetainedImages {
  private RetainedImages() {}

  /** Returns the distinct images that services or hooks use, or that a rollback can restore. */
  public static Stream<String> of(ClusterState state) {
    return allUses(state).map(Use::image).distinct();
  }

  /** Returns the images of the hooks of floating addresses. */
  public static Stream<String> ofHooks(ClusterState state) {
    return hooks(state).map(Use::image);
  }

  /** Returns the sorted names of the services and floating addresses that need each image. */
  public static Map<String, List<String>> servicesByImage(ClusterState state) {
    return allUses(state)
        .collect(
            Collectors.groupingBy(
                Use::image,
                Collectors.collectingAndThen(
                    Collectors.mapping(Use::user, Collectors.toList()),
                    names -> names.stream().distinct().sorted().toList())));
  }

  /** Returns whether a service that is not being removed uses an image or can roll back to it. */
  public static boolean isNeededByActiveService(ClusterState state, String image) {
    Set<Id> active = state.activeServices().map(Service::id).collect(Collectors.toSet());
    return state
        .resources(Kind.SERVICE_REVISION)
        .map(ServiceRevision.class::cast)
        .anyMatch(it -> active.contains(it.service()) && uses(it.spec(), image));
  }

  /** Returns the sorted names of the removed stacks whose services used an image. */
  public static List<String> removedStacksWith(ClusterState state, String image) {
    return state
        .resources(Kind.REMOVED_STACK)
        .map(RemovedStack.class::cast)
        .filter(stack -> stack.services().stream().anyMatch(spec -> uses(spec, image)))
        .map(stack -> stack.meta().name())
        .sorted()
        .toList();
  }

  private static boolean uses(ServiceSpec spec, String image) {
    return spec.task().container().image().equals(image);
  }

  private record Use(String image, String user) {}

  private static Stream<Use> allUses(ClusterState state) {
    return Stream.concat(
        specs(state).map(spec -> new Use(spec.task().container().image(), spec.name())),
        hooks(state));
  }

  private static Stream<Use> hooks(ClusterState state) {
    return state
        .floatingAddresses()
        .flatMap(address ->
            Stream.ofNullable(address.spec().onMove())
                .map(hook -> new Use(hook.image(), "floatingaddress/" + address.meta().name())));
  }

  private static Stream<ServiceSpec> specs(ClusterState state) {
    return Stream.concat(
        state.resources(Kind.SERVICE_REVISION).map(revision -> ((ServiceRevision) revision).spec()),
        state
            .resources(Kind.REMOVED_STACK)
            .flatMap(stack -> ((RemovedStack) stack).services().stream())
            // Other images can be pulled again if the stack is restored.
            .filter(spec -> PushedImage.matches(spec.task().container().image())));
  }
}
