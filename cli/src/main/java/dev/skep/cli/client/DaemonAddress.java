package dev.skep.cli.client;

import java.nio.file.Path;

/** The address of a reachable daemon, for callers that open their own connections. */
public sealed interface DaemonAddress permits DaemonAddress.LocalSocket, RemoteManager {
  /**
   * The socket of the local daemon, or the local end of an SSH tunnel.
   *
   * @param sshClient this computer's IP address as the SSH server sees it, or empty if it is
   *     unknown
   */
  record LocalSocket(Path path, String sshClient) implements DaemonAddress {}
}
