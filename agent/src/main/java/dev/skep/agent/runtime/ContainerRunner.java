package dev.skep.agent.runtime;

import dev.skep.api.Bytes;
import dev.skep.api.model.ContainerSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Runs commands on one engine, in one-off containers or in existing ones. Calls block, and an
 * interrupt cancels them.
 */
public interface ContainerRunner {
  /** Provides the variables that a node gives to its one-off containers. */
  @FunctionalInterface
  interface NodeEnvironmentSource {
    /** Returns the variables, which those of a request override. May block. */
    Map<String, String> get() throws RuntimeFailure;
  }

  /** The start of the names of the containers that save, verify and restore volumes. */
  String BACKUP_PREFIX = "skep-backup-";

  /**
   * A command that runs as root in a new container on the host's network. The container removes
   * itself after the command or the timeout, even if the caller has crashed. It has a tmpfs at
   * {@code /run/skep}. It uses the host's user IDs. If other containers do not, the variable {@code
   * SKEP_REMAPPED_ROOT} has the host IDs of their root user, as {@code UID.GID}.
   *
   * @param name the container's name. An earlier container with this name is stopped first.
   * @param hostname the hostname in the container, of at most 64 characters
   * @param command the command, which receives SIGINT if it is stopped
   * @param environment the variables, which are neither stored nor shown by {@code docker inspect}
   * @param mounts the volumes and host directories. A volume without a name is removed with the
   *     container.
   * @param archive a tar archive to extract to the container's root, or empty
   */
  record Request(
      String name,
      String hostname,
      String image,
      List<String> command,
      Map<String, String> environment,
      List<ContainerSpec.Mount> mounts,
      Bytes archive,
      Duration timeout) {
    /** Omits the environment, which contains credentials. */
    @Override
    public String toString() {
      return name;
    }
  }

  /** The result of a command. Only the end of very long output is kept. */
  record Exit(int code, String stdout, String stderr) {
    /** The code of a command that did not finish in time, as in timeout(1). */
    public static final int TIMED_OUT = 124;
  }

  /** Pulls an image unless the engine has it. The credentials are tried in order. */
  void pullIfMissing(String image, List<RegistryCredentials> credentials) throws RuntimeFailure;

  /**
   * Runs a one-off container to completion. The image must exist, and must contain a POSIX shell.
   */
  Exit run(Request request) throws RuntimeFailure;

  /** Stops and removes a one-off container, if it exists. */
  void remove(String container) throws RuntimeFailure;

  /** Runs a command in an existing container. The engine cannot stop it after the timeout. */
  Exit exec(String container, List<String> command, Duration timeout) throws RuntimeFailure;
}
