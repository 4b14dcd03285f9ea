package dev.skep.agent.runtime;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The operations that the proxy needs from the host and its container engine. Calls may block. */
public interface ProxyHost {
  /** Returns the directory for the proxy's files, which may not exist yet. */
  Path directory();

  /** Creates the parent of {@link #directory} on a tmpfs that only the agent can access. */
  void prepareTmpfs() throws IOException;

  /** Returns the ID mapping that a new proxy container gets. */
  IdMapping idMapping() throws RuntimeFailure;

  /** Returns the proxy containers that have not exited. */
  List<ContainerSummary> containers() throws RuntimeFailure;

  /**
   * Runs a command in a container.
   *
   * @return the beginning of the output if the command failed, or empty if it succeeded
   * @throws RuntimeFailure if the command could not be run or timed out
   */
  Optional<String> execute(ContainerHandle container, List<String> command)
      throws RuntimeFailure, InterruptedException;
}
