package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Ipv4;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The template for a service's tasks.
 *
 * @param container the container spec
 * @param resources the resource reservations and limits
 * @param restart the restart policy
 * @param placement the placement rules
 * @param networks the overlay networks to attach to; empty means the engine's default bridge
 *     network
 * @param forceUpdate a counter that can be incremented to replace the tasks without any other
 *     change
 * @param isolation the policy for a task whose node loses contact with all managers
 */
@Withers
public record TaskSpec(
    ContainerSpec container,
    Resources resources,
    RestartPolicy restart,
    Placement placement,
    List<NetworkAttachment> networks,
    long forceUpdate,
    IsolationPolicy isolation)
    implements TaskSpecBuilder.With {
  public TaskSpec {
    networks = Immutable.list(networks);
    isolation = Objects.requireNonNullElse(isolation, IsolationPolicy.keep());
  }

  /** Returns a copy without the placement settings whose change can keep a running task. */
  TaskSpec withoutConstraints() {
    return placement.hasSameConstraints(Placement.unconstrained())
        ? this
        : withPlacement(
            new Placement(
                List.of(), placement.spread, placement.maxReplicasPerNode, placement.platforms));
  }

  /**
   * The resource limits and reservations of a task.
   *
   * @param limits the limits that the kernel enforces; zero means unlimited
   * @param reservations the resources that the scheduler reserves; zero means no reservation
   */
  public record Resources(Amount limits, Amount reservations) {
    /** Returns an instance with no limits and no reservations. */
    public static Resources none() {
      return new Resources(Amount.zero(), Amount.zero());
    }
  }

  /**
   * A set of resource quantities.
   *
   * @param nanoCpus the CPU quantity, in billionths of a CPU
   * @param memoryBytes the memory quantity, in bytes
   * @param pids the number of processes (limits only)
   * @param generic the quantities of user-defined resources, by name (reservations only)
   */
  public record Amount(long nanoCpus, long memoryBytes, long pids, Map<String, Long> generic) {
    public Amount {
      generic = Immutable.map(generic);
    }

    /** Returns a resource amount in which all quantities are zero. */
    public static Amount zero() {
      return new Amount(0, 0, 0, Map.of());
    }
  }

  /**
   * Determines whether and when a terminated task is replaced.
   *
   * @param condition the condition under which the task is replaced
   * @param delay the delay before the replacement starts
   * @param maxAttempts the maximum number of restart attempts; 0 means unlimited
   * @param window the period over which attempts are counted; zero counts all attempts
   */
  public record RestartPolicy(
      Condition condition, Duration delay, int maxAttempts, Duration window) {
    /** The highest limit on attempts that has an effect. Each attempt is a stored task. */
    public static final int MAX_COUNTED_ATTEMPTS = 1_000;

    /**
     * Returns the number of tasks that a slot must keep to count its attempts, or 0 if they are not
     * counted.
     */
    public int requiredHistory() {
      return maxAttempts > 0 && maxAttempts <= MAX_COUNTED_ATTEMPTS ? maxAttempts + 1 : 0;
    }

    /** Returns Swarm's defaults: always restart after 5 seconds, with no limit on attempts. */
    public static RestartPolicy defaults() {
      return new RestartPolicy(Condition.ANY, Duration.ofSeconds(5), 0, Duration.ZERO);
    }

    /**
     * Returns a warning with a suggested fix if the attempt limit can never be reached, or empty
     * otherwise. Attempts are separated by the delay, so a window that is shorter than the sum of
     * the delays never contains the maximum number of attempts.
     */
    public Optional<String> findWarning() {
      if (condition != Condition.NONE && maxAttempts > MAX_COUNTED_ATTEMPTS) {
        return Optional.of(
            "tasks will restart forever: at most %s attempts are counted; set a lower limit"
                .formatted(MAX_COUNTED_ATTEMPTS));
      }
      if (condition == Condition.NONE || maxAttempts <= 0 || !window.isPositive()) {
        return Optional.empty();
      }
      Duration totalDelay = delay.multipliedBy(maxAttempts);
      return window.compareTo(totalDelay) > 0
          ? Optional.empty()
          : Optional.of(
              "tasks will restart forever: with a delay of "
                  + formatSeconds(delay)
                  + ", the limit of "
                  + maxAttempts
                  + (maxAttempts == 1 ? " attempt" : " attempts")
                  + " is never reached within a window of "
                  + formatSeconds(window)
                  + "; remove the window, or make it longer than "
                  + formatSeconds(totalDelay)
                  + " plus the run time of the attempts");
    }

    private static String formatSeconds(Duration duration) {
      return BigDecimal.valueOf(duration.toMillis(), 3).stripTrailingZeros().toPlainString() + " s";
    }

    /** The condition under which a terminated task is replaced. */
    public enum Condition {
      NONE,
      ON_FAILURE,
      ANY
    }
  }

  /**
   * The rules that determine which nodes a task can run on.
   *
   * @param constraints the placement constraints, for example {@code node.labels.disk == ssd}
   * @param spread the labels across which tasks are spread evenly, outermost first, for example
   *     {@code node.labels.zone}
   * @param maxReplicasPerNode the maximum number of tasks per node; 0 means unlimited
   * @param platforms the platforms that the image supports, as {@code os/architecture}; empty means
   *     any platform
   * @param require the expressions that a node must satisfy in addition to the constraints, for
   *     example {@code node.labels.disk in (ssd, nvme)}
   * @param prefer the expressions that raise the rank of the nodes that satisfy them
   * @param affinity the services to run next to ({@code with} in a file)
   * @param antiAffinity the services to run apart from, which can include this one ({@code apart}
   *     in a file); a rule binds both services
   * @param dedicated the {@linkplain Node#dedicated dedication} that a node must have, empty for
   *     the nodes that have none, or {@link #ANY_DEDICATION}
   */
  @Withers
  public record Placement(
      List<String> constraints,
      List<String> spread,
      int maxReplicasPerNode,
      List<String> platforms,
      @SinceLevel(2) List<String> require,
      @SinceLevel(2) List<Preference> prefer,
      @SinceLevel(2) List<Affinity> affinity,
      @SinceLevel(2) List<Affinity> antiAffinity,
      @SinceLevel(2) String dedicated)
      implements TaskSpecPlacementBuilder.With {
    /** Permits all nodes, whether or not they are dedicated. */
    public static final String ANY_DEDICATION = "*";

    private static final Placement UNCONSTRAINED =
        new Placement(List.of(), List.of(), 0, List.of());

    public Placement {
      constraints = Immutable.list(constraints);
      spread = Immutable.list(spread);
      platforms = Immutable.list(platforms);
      require = Immutable.list(require);
      prefer = Immutable.list(prefer);
      affinity = Immutable.list(affinity);
      antiAffinity = Immutable.list(antiAffinity);
      dedicated = Immutable.string(dedicated);
    }

    /** Creates a placement with only the settings that Swarm supports. */
    public Placement(
        List<String> constraints,
        List<String> spread,
        int maxReplicasPerNode,
        List<String> platforms) {
      this(
          constraints,
          spread,
          maxReplicasPerNode,
          platforms,
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          "");
    }

    /** Returns a placement that allows any node that is not dedicated. */
    public static Placement unconstrained() {
      return UNCONSTRAINED;
    }

    /** Returns a copy with only the settings of {@code x-skep.placement}. */
    public Placement extensions() {
      return new Placement(
          List.of(), List.of(), 0, List.of(), require, prefer, affinity, antiAffinity, dedicated);
    }

    /** Returns whether any key of {@code x-skep.placement} is set. */
    public boolean hasExtensions() {
      return !(require.isEmpty()
          && prefer.isEmpty()
          && affinity.isEmpty()
          && antiAffinity.isEmpty()
          && dedicated.isEmpty());
    }

    boolean hasSameConstraints(Placement other) {
      return constraints.equals(other.constraints)
          && require.equals(other.require)
          && prefer.equals(other.prefer)
          && affinity.equals(other.affinity)
          && antiAffinity.equals(other.antiAffinity)
          && dedicated.equals(other.dedicated);
    }
  }

  /**
   * A preference for the nodes that satisfy an expression.
   *
   * @param expression an expression with the syntax of {@link Placement#require}
   * @param weight the amount that a matching node adds to its score, from 1 to {@link #MAX_WEIGHT}
   */
  @SinceLevel(2)
  public record Preference(String expression, int weight) {
    /** The weight of a preference that does not specify one. */
    public static final int DEFAULT_WEIGHT = 50;

    /** The highest weight, which is the same as in Kubernetes. */
    public static final int MAX_WEIGHT = 100;

    public Preference {
      expression = Immutable.string(expression);
    }

    /** Returns the preference for display, as in {@code node.labels.fast (weight 80)}. */
    public String describe() {
      return expression + " (weight " + weight + ")";
    }
  }

  /**
   * A rule or preference to run next to the tasks of a service, or apart from them.
   *
   * @param service the full name of a service in the same stack
   * @param per the label whose value defines a location, for example {@code node.labels.zone}, or
   *     empty if each node is a location
   * @param weight 0 for a rule, or the weight of a {@link Preference}
   */
  @SinceLevel(2)
  public record Affinity(String service, String per, int weight) {
    public Affinity {
      service = Immutable.string(service);
      per = Immutable.string(per);
    }

    /** Returns whether this is a rule that a node must satisfy, and not a preference. */
    public boolean isRule() {
      return weight == 0;
    }

    /** Returns the item for display, as in {@code shop_db per node.labels.zone (weight 30)}. */
    public String describe() {
      return service
          + (per.isEmpty() ? "" : " per " + per)
          + (isRule() ? "" : " (weight " + weight + ")");
    }
  }

  /**
   * A network that a service's tasks attach to.
   *
   * @param network the network name
   * @param aliases additional DNS names of the service on this network
   * @param address the user-specified virtual IP address on this network, or null to allocate one
   *     automatically
   */
  public record NetworkAttachment(String network, List<String> aliases, @Nullable Ipv4 address) {
    public NetworkAttachment {
      aliases = Immutable.list(aliases);
    }

    /** Creates an attachment whose virtual IP address is allocated automatically. */
    public NetworkAttachment(String network, List<String> aliases) {
      this(network, aliases, null);
    }
  }
}
