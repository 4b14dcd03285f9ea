package dev.skep.net.nftables;

import dev.skep.net.netlink.IsolatedCommand;
import dev.skep.net.netlink.IsolatedCommand.Result;
import dev.skep.net.netlink.KernelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Runs the host's {@code nft} program (nft(8)). Commands apply to the network namespace of the
 * calling thread. This class is thread-safe.
 */
public final class Nftables {
  /** Replacing the rules of 500 services takes less than a second on an idle host. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** A load balancer with 500 services prints about 1 MB. */
  private static final int MAX_OUTPUT_BYTES = 64 << 20;

  private static final int MAX_ERROR_LENGTH = 500;

  /**
   * After a timeout, commands get only this fraction of it for twice its duration. A reconciliation
   * runs a command for each network, so an nft that always hangs would otherwise block it for many
   * minutes. If nft hangs only on one network's rules, the others are still updated.
   */
  private static final int REDUCED_TIMEOUT_DIVISOR = 30;

  /**
   * Protocols and priorities are printed as numbers, so that the output is the same on every host.
   * A rule's handle is needed to delete the rule.
   */
  private static final List<String> ARGUMENTS =
      List.of("--numeric-protocol", "--numeric-priority", "--handle", "--file", "-");

  /** The position that precedes an error in nft's output. */
  private static final String POSITION = "^/dev/stdin:[\\d:-]+ ";

  private final List<Path> searchPath;
  private final Duration timeout;
  private volatile long reducedUntilNanos = System.nanoTime();

  /** Creates an instance that finds {@code nft} in the PATH or in the system's directories. */
  public Nftables() {
    this(
        Stream.of((System.getenv().getOrDefault("PATH", "") + ":/usr/sbin:/sbin").split(":"))
            .map(Path::of)
            .filter(Path::isAbsolute)
            .toList(),
        TIMEOUT);
  }

  /**
   * Creates an instance with custom settings.
   *
   * @param searchPath the directories in which each command searches for {@code nft}
   * @param timeout the time after which {@code nft} is killed
   */
  public Nftables(List<Path> searchPath, Duration timeout) {
    this.searchPath = List.copyOf(searchPath);
    this.timeout = timeout;
  }

  /**
   * Returns the table with the given {@link Table#name}, or empty if it does not exist.
   *
   * @throws NftablesException if the table cannot be read
   */
  public Optional<KernelTable> table(String name) {
    String table = "table " + Table.qualify(name);
    return run("list tables").lines().anyMatch(table::equals)
        ? Optional.ofNullable(KernelTable.parse(run("list " + table)).get(name))
        : Optional.empty();
  }

  /**
   * Runs commands as one atomic transaction.
   *
   * @param commands the commands, in nft(8) script syntax
   * @return the output of the commands, including rule handles
   * @throws NftablesException if a command fails, or if nft is missing, crashes or hangs. After a
   *     crash or a hang, the transaction may have been committed.
   */
  public String run(String commands) {
    Path program = findProgram();
    return switch (execute(program, commands)) {
      case Result.Exited exited when exited.code() == 0 -> exited.output();
      case Result.Exited exited when !exited.errors().isBlank() ->
          throw new NftablesException("nftables rejected the rules: " + excerpt(exited.errors()));
      case Result.Exited exited -> throw malfunction(program, "exited with code " + exited.code());
      case Result.Signaled signaled ->
          throw malfunction(program, "was ended by signal " + signaled.signal());
      case Result.TimedOut _ -> throw malfunction(program, "timed out");
      case Result.OutputTooLarge _ ->
          throw malfunction(program, "printed more than " + (MAX_OUTPUT_BYTES >> 20) + " MiB");
    };
  }

  private Path findProgram() {
    return searchPath.stream()
        .map(directory -> directory.resolve("nft"))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst()
        .orElseThrow(() ->
            new NftablesException(
                "nft is not installed; run 'apt-get install nftables' or 'dnf install nftables' on"
                    + " this node"));
  }

  private Result execute(Path program, String commands) {
    boolean reduced = System.nanoTime() - reducedUntilNanos < 0;
    Duration limit = reduced ? timeout.dividedBy(REDUCED_TIMEOUT_DIVISOR) : timeout;
    try {
      Result result =
          new IsolatedCommand(program, ARGUMENTS, limit, MAX_OUTPUT_BYTES).run(commands + "\n");
      if (result instanceof Result.TimedOut && !reduced) {
        reducedUntilNanos = System.nanoTime() + 2 * timeout.toNanos();
      }
      return result;
    } catch (KernelException e) {
      throw new NftablesException(String.valueOf(e.getMessage()));
    }
  }

  /** The message becomes a node condition, so it must be the same after each attempt. */
  private static NftablesException malfunction(Path program, String problem) {
    return new NftablesException(
        "%s %s; if this persists, check the node's load and upgrade its nftables package"
            .formatted(program, problem));
  }

  /**
   * Returns the start of nft's error output, which contains the first error, the failed command and
   * a line that marks the position.
   */
  private static String excerpt(String errors) {
    return errors
        .substring(0, Math.min(MAX_ERROR_LENGTH, errors.length()))
        .replaceFirst(POSITION, "")
        .strip();
  }
}
