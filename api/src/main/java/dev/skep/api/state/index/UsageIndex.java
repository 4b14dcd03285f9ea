package dev.skep.api.state.index;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import io.vavr.Tuple2;
import io.vavr.collection.HashMap;
import io.vavr.collection.Map;
import java.util.function.Function;

/**
 * The sums of {@link ObjectUsage}. Writes of tasks and status reports do not affect them.
 *
 * @param total the usage of all objects
 * @param byStack the usage by stack name, without the objects that belong to no stack
 */
public record UsageIndex(Usage total, Map<String, Usage> byStack) {
  static final UsageIndex EMPTY = new UsageIndex(Usage.NONE, HashMap.empty());

  /** Returns the usage of one stack. */
  public Usage ofStack(String stack) {
    return byStack.getOrElse(stack, Usage.NONE);
  }

  /** Returns the usage of the stacks that a deployer manages. */
  public Usage ofDeployer(Access access) {
    Usage sum = Usage.NONE;
    if (access.stacks().stream().noneMatch(pattern -> pattern.contains("*"))) {
      return access.stacks().stream().distinct().map(this::ofStack).reduce(sum, Usage::plus);
    }
    for (Tuple2<String, Usage> stack : byStack) {
      if (access.manages(stack._1())) {
        sum = sum.plus(stack._2());
      }
    }
    return sum;
  }

  UsageIndex added(Resource resource, Function<Id, ServiceSpec> specOfRevision) {
    return resource instanceof Task
        ? this
        : plus(resource, ObjectUsage.of(resource, specOfRevision));
  }

  UsageIndex removed(Resource resource, Function<Id, ServiceSpec> specOfRevision) {
    return resource instanceof Task
        ? this
        : plus(resource, Usage.NONE.minus(ObjectUsage.of(resource, specOfRevision)));
  }

  UsageIndex replaced(Resource old, Resource changed, Function<Id, ServiceSpec> specOfRevision) {
    return hasSameUsage(old, changed)
        ? this
        : removed(old, specOfRevision).added(changed, specOfRevision);
  }

  /** Recognizes the frequent status updates without measuring the object. */
  private static boolean hasSameUsage(Resource old, Resource changed) {
    return switch (old) {
      case Task _, Node _, Volume _ -> true;
      case Service before when changed instanceof Service after ->
          before.revision().equals(after.revision())
              && before.isRemoving() == after.isRemoving()
              && before.logins().equals(after.logins())
              && hasSameNameAndLabels(before, after);
      case Network before when changed instanceof Network after ->
          before.spec().equals(after.spec()) && hasSameNameAndLabels(before, after);
      default -> false;
    };
  }

  private static boolean hasSameNameAndLabels(Resource before, Resource after) {
    return before.meta().name().equals(after.meta().name())
        && before.meta().labels().equals(after.meta().labels());
  }

  private UsageIndex plus(Resource resource, Usage change) {
    if (change.equals(Usage.NONE)) {
      return this;
    }
    String stack = ObjectUsage.stackOf(resource);
    if (stack.isEmpty()) {
      return new UsageIndex(total.plus(change), byStack);
    }
    Usage sum = ofStack(stack).plus(change);
    return new UsageIndex(
        total.plus(change),
        sum.equals(Usage.NONE) ? byStack.remove(stack) : byStack.put(stack, sum));
  }
}
