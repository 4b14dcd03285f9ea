package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A command that runs in a task's container, as an item of Compose's {@code post_start} or {@code
 * pre_stop}.
 *
 * @param command the program and its arguments
 * @param user the user name or ID, or empty for the container's user
 * @param privileged whether the command has all capabilities
 * @param workingDir the working directory, or empty for that of the container
 * @param environment the variables to set in addition to those of the container
 * @param timeout the time after which the command is killed and counts as failed
 */
@Withers
public record LifecycleHook(
    List<String> command,
    String user,
    boolean privileged,
    String workingDir,
    Map<String, String> environment,
    Duration timeout)
    implements LifecycleHookBuilder.With {
  /** Default timeout. With the default grace period, it fits into the shutdown of a host. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  public LifecycleHook {
    command = Immutable.list(command);
    user = Immutable.string(user);
    workingDir = Immutable.string(workingDir);
    environment = Immutable.map(environment);
  }

  /** Creates a hook that has the container's user, privileges, directory and environment. */
  public static LifecycleHook of(List<String> command, Duration timeout) {
    return new LifecycleHook(command, "", false, "", Map.of(), timeout);
  }

  /** Returns the longest time that hooks can take when they run one after the other. */
  public static Duration totalTimeout(List<LifecycleHook> hooks) {
    return hooks.stream().map(LifecycleHook::timeout).reduce(Duration.ZERO, Duration::plus);
  }
}
