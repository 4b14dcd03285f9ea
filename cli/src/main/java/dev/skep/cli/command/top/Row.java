package dev.skep.cli.command.top;

/**
 * The resource usage of one node or service.
 *
 * @param name the name of the node or service
 * @param tasks the number of running tasks, for example {@code 2/3}
 * @param cpu the CPU usage, in cores
 * @param cores the number of available cores, or 0 if not applicable
 * @param memoryBytes the memory in use
 * @param memoryTotalBytes the total memory, or 0 if not applicable
 * @param receivedPerSecond the bytes received per second
 * @param sentPerSecond the bytes sent per second
 * @param restarts the number of failed or rejected tasks in the task history
 * @param note the reason why no data is available, or an empty string
 */
record Row(
    String name,
    String tasks,
    double cpu,
    int cores,
    long memoryBytes,
    long memoryTotalBytes,
    long receivedPerSecond,
    long sentPerSecond,
    int restarts,
    String note) {
  long network() {
    return receivedPerSecond + sentPerSecond;
  }
}
