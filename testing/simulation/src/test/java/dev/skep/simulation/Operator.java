package dev.skep.simulation;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A simulated user who submits one operation after another through admission on random managers.
 * The operations come from {@link StackOperations}, {@link ServiceOperations}, {@link
 * VolumeOperations} and {@link NodeOperations}.
 */
final class Operator {
  private static final long MIN_THINK_TIME = 1_000;
  private static final long MAX_THINK_TIME = 20_000;
  private static final long POLL_INTERVAL = 20;

  private final SimWorld world;
  private final String name;
  private final StackOperations stacks;
  private final List<WeightedOperation> weightedOperations;
  private long operations;

  Operator(SimWorld world, String name, SpecGenerator generator) {
    this.world = world;
    this.name = name;
    stacks = new StackOperations(world, generator);
    weightedOperations =
        Stream.of(
                stacks.weightedOperations(),
                new ServiceOperations(world, generator).weightedOperations(),
                new VolumeOperations(world).weightedOperations(),
                new NodeOperations(world).weightedOperations())
            .flatMap(List::stream)
            .toList();
  }

  /** Returns the number of finished operations, whether they were committed or rejected. */
  long operations() {
    return operations;
  }

  void scheduleNext() {
    if (world.isFaultFree()) {
      return;
    }
    long delay = world.random().between(MIN_THINK_TIME, MAX_THINK_TIME);
    if (stacks.isRemovalInProgress() && world.random().withProbability(0.5)) {
      awaitStackRemoval(world.eventQueue().millis() + delay);
    } else {
      world.eventQueue().schedule(delay, this::submitNext);
    }
  }

  /**
   * Waits until the services of a removed stack are deleted, or until the deadline, and then
   * submits the next operation. This models a user who removes a stack in order to recreate it.
   */
  private void awaitStackRemoval(long deadline) {
    if (stacks.isRemovalInProgress() && world.eventQueue().millis() < deadline) {
      world.eventQueue().schedule(POLL_INTERVAL, () -> awaitStackRemoval(deadline));
    } else {
      submitNext();
    }
  }

  private void submitNext() {
    if (world.isFaultFree()) {
      return;
    }
    submit(next());
  }

  private void submit(Operation operation) {
    new Submission(world, name, operation, this::onFinished).admit();
  }

  private void onFinished(Optional<Operation> next) {
    operations++;
    next.ifPresentOrElse(this::submit, this::scheduleNext);
  }

  /**
   * Picks the next operation. The first one always applies a stack, so that later operations have a
   * target.
   */
  private Operation next() {
    Optional<Operation> reapply = stacks.reapplyRemoved();
    if (reapply.isPresent()) {
      return reapply.get();
    }
    if (operations == 0) {
      return stacks.apply();
    }
    WeightedOperation choice =
        world.random().weighted(weightedOperations, WeightedOperation::weight);
    return choice.factory().get().orElseGet(stacks::apply);
  }
}
