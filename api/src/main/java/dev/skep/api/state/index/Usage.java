package dev.skep.api.state.index;

import java.math.BigInteger;
import java.util.Arrays;

/**
 * The amounts that some objects use of everything that is limited. An amount has a fixed part and a
 * part for each node, so that it stays correct for global services when nodes join or leave.
 *
 * <p>This class is immutable. Its sums cannot overflow, because users choose the reservations.
 */
@SuppressWarnings("EnumOrdinal") // The ordinal is an in-memory array index.
public final class Usage {
  /** Something that is limited. */
  public enum Measure {
    /** The tasks that can run at the same time. */
    TASKS,
    /** The CPU that those tasks reserve, in billionths of a CPU. */
    NANO_CPUS,
    /** The memory that those tasks reserve, in bytes. */
    MEMORY_BYTES,
    /** The size of objects, including the content that they refer to. */
    STORED_BYTES,
    /** The size of blobs, whether or not an object refers to them. */
    BLOB_BYTES,
    /**
     * The bytes beyond the first 16 KiB of each task's spec, for the tasks that one node can get.
     */
    LARGE_SPEC_BYTES,
    /** The addresses of tasks and services in the ingress network. */
    INGRESS_ADDRESSES,
    /** The HTTP routes. */
    ROUTES,
    /** The pairs of a route and a task that receives its requests. */
    ROUTE_TARGETS,
    /** The published ports, except for those of the proxy. */
    PORTS,
    /** The published ports in the range from which ports are assigned automatically. */
    DYNAMIC_PORTS,
    /** The networks that get a subnet of the default size from the address pools. */
    SUBNETS,
    /** The networks that get the larger subnet of an attachable network from the address pools. */
    ATTACHABLE_SUBNETS
  }

  private static final int MEASURES = Measure.values().length;
  private static final BigInteger MAX = BigInteger.valueOf(Long.MAX_VALUE);

  /** The usage of no objects. */
  public static final Usage NONE = none();

  /** The fixed parts, followed by the parts for each node. */
  private final BigInteger[] amounts;

  private Usage(BigInteger[] amounts) {
    this.amounts = amounts;
  }

  private static Usage none() {
    BigInteger[] amounts = new BigInteger[2 * MEASURES];
    Arrays.fill(amounts, BigInteger.ZERO);
    return new Usage(amounts);
  }

  /** Returns an amount in a cluster with the given number of nodes, at most the largest long. */
  public long get(Measure measure, int nodes) {
    return amounts[MEASURES + measure.ordinal()]
        .multiply(BigInteger.valueOf(nodes))
        .add(amounts[measure.ordinal()])
        .min(MAX)
        .max(MAX.negate())
        .longValue();
  }

  /** Returns this usage with an additional fixed amount. */
  public Usage plus(Measure measure, long amount) {
    return plus(measure, amount, 1, false);
  }

  /** Returns this usage with an additional amount for each of a number of tasks. */
  Usage plus(Measure measure, long amount, long tasks, boolean onEachNode) {
    if (amount == 0 || tasks == 0) {
      return this;
    }
    BigInteger[] sum = amounts.clone();
    int index = measure.ordinal() + (onEachNode ? MEASURES : 0);
    sum[index] = sum[index].add(BigInteger.valueOf(amount).multiply(BigInteger.valueOf(tasks)));
    return new Usage(sum);
  }

  /** Returns the sum of both usages. */
  public Usage plus(Usage other) {
    BigInteger[] sum = new BigInteger[amounts.length];
    Arrays.setAll(sum, i -> amounts[i].add(other.amounts[i]));
    return new Usage(sum);
  }

  /** Returns the difference, whose amounts can be negative. */
  public Usage minus(Usage other) {
    BigInteger[] difference = new BigInteger[amounts.length];
    Arrays.setAll(difference, i -> amounts[i].subtract(other.amounts[i]));
    return new Usage(difference);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Usage usage && Arrays.equals(amounts, usage.amounts);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(amounts);
  }

  @Override
  public String toString() {
    return "Usage" + Arrays.toString(amounts);
  }
}
