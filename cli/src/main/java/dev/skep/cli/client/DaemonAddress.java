package dev.skep.cli.client;

import java.nio.file.Path;

/** The address of a reachable daemon, for callers that open their own connections. */
public sealed interface DaemonAddress permits DaemonAddress.LocalSocket, RemoteManager {
  /** The socket of the local daemon, or the local end of an SSH tunnel. */
  record LocalSocket(Path path) implements DaemonAddress {}
}
