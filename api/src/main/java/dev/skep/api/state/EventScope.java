package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.value.Immutable;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The stack, service and node that an object belongs to. It is stored with each event, because the
 * object may be deleted before the event is read.
 *
 * @param owner the object whose history holds the events: the service for a task or a service
 *     revision, and otherwise the object itself
 * @param stack the stack name, or empty if there is none
 * @param service the service name, or empty if there is none
 * @param node the node ID, or null if there is none
 */
public record EventScope(Id owner, String stack, String service, @Nullable Id node) {
  public EventScope {
    stack = Immutable.string(stack);
    service = Immutable.string(service);
  }

  /** Returns the scope of an object that belongs to no stack, service or node. */
  public static EventScope standalone(Id object) {
    return new EventScope(object, "", "", null);
  }

  /**
   * Returns the scope of a resource.
   *
   * @param services looks up a service by ID
   */
  public static EventScope of(Resource resource, Function<Id, Optional<Service>> services) {
    Id id = resource.id();
    String name = resource.meta().name();
    String stack = resource.meta().labels().getOrDefault(Stack.NAMESPACE_LABEL, "");
    return switch (resource) {
      case Task task -> ofService(task.service(), task.node(), services);
      case ServiceRevision revision -> ofService(revision.service(), null, services);
      case Service _ -> new EventScope(id, stack, name, null);
      case Stack _ -> new EventScope(id, name, "", null);
      case RemovedStack _ -> new EventScope(id, name, "", null);
      case Node _ -> new EventScope(id, "", "", id);
      default -> new EventScope(id, stack, "", null);
    };
  }

  private static EventScope ofService(
      Id id, @Nullable Id node, Function<Id, Optional<Service>> services) {
    EventScope scope =
        services.apply(id).map(service -> of(service, services)).orElseGet(() -> standalone(id));
    return new EventScope(scope.owner(), scope.stack(), scope.service(), node);
  }
}
