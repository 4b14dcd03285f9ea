package dev.skep.api.wire.rest;

import dev.skep.api.model.Quota;

/**
 * The amounts that count toward a quota or toward the cluster's limits.
 *
 * @param owner the subject, such as {@code token shop-ci}, {@code stack shop} or {@code cluster}
 * @param used the amounts in use
 * @param limit the limits, including defaults; 0 means no limit
 */
public record QuotaView(String owner, Amounts used, Amounts limit) {
  /**
   * An amount of everything that a quota limits.
   *
   * @param tasks the number of tasks
   * @param nanoCpus the reserved CPU, in billionths of a CPU
   * @param memoryBytes the reserved memory
   * @param storedBytes the size in the cluster state
   */
  public record Amounts(long tasks, long nanoCpus, long memoryBytes, long storedBytes) {
    /** Returns the limits of a quota. */
    public static Amounts of(Quota quota) {
      return new Amounts(quota.tasks(), quota.nanoCpus(), quota.memoryBytes(), quota.storedBytes());
    }

    /** Returns the quota that has these amounts as its limits. */
    public Quota toQuota() {
      return new Quota(tasks, nanoCpus, memoryBytes, storedBytes);
    }
  }
}
