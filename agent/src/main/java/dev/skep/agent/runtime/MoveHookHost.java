package dev.skep.agent.runtime;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The operations that the hooks of floating addresses need from the host and its container engine.
 * Calls block, and an interrupt cancels them.
 */
public interface MoveHookHost {
  /** Returns the file for the hooks and their secrets, which may not exist. */
  Path file();

  /** Creates the parent of {@link #file} on a tmpfs that only the agent can access. */
  void prepareTmpfs() throws IOException;

  /** Returns whether the engine can run an image without pulling it. */
  boolean hasImage(String image) throws RuntimeFailure;

  /**
   * Pulls a missing image. The credentials are tried in order.
   *
   * @param diskFull returns whether the disk is too full to continue
   */
  void pull(String image, List<RegistryCredentials> credentials, BooleanSupplier diskFull)
      throws RuntimeFailure;

  /** See {@link ContainerRunner#run}. */
  ContainerRunner.Exit run(
      ContainerRunner.Request request, ContainerRunner.NodeEnvironmentSource defaults)
      throws RuntimeFailure;

  /** Removes a one-off container, if it exists, without letting its command clean up. */
  void kill(String container) throws RuntimeFailure;
}
