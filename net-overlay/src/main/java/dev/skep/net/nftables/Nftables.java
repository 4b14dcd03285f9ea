package dev.skep.net.nftables;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.skep.net.netlink.NetlinkSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A binding for the host's libnftables (libnftables(3)), which is loaded on first use. Commands
 * apply to the network namespace of the calling thread.
 *
 * <p>This class is thread-safe. Calls are serialized because the library has process-wide state.
 */
@SuppressWarnings("restricted") // Calling native code is the purpose of this class.
public final class Nftables {
  private static final String LIBRARY = "libnftables.so.1";

  /**
   * Output flags that print protocols and priorities as numbers, so that the output is the same on
   * every host.
   */
  private static final int NUMERIC = 1 << 7 | 1 << 8;

  /**
   * Output flag that prints each rule's handle as a trailing comment. The handle is needed to
   * delete the rule.
   */
  private static final int HANDLES = 1 << 3;

  private static final int MAX_ERROR_LENGTH = 500;

  private @Nullable Library library;

  /** Handles for the library functions, which are looked up once. */
  private static final class Library {
    /**
     * The library's symbol lookup. Creating it throws IllegalArgumentException if the library is
     * not installed.
     */
    private final SymbolLookup symbols = SymbolLookup.libraryLookup(LIBRARY, Arena.global());

    final MethodHandle create = function("nft_ctx_new", FunctionDescriptor.of(ADDRESS, JAVA_INT));
    final MethodHandle free = function("nft_ctx_free", FunctionDescriptor.ofVoid(ADDRESS));
    final MethodHandle bufferOutput =
        function("nft_ctx_buffer_output", FunctionDescriptor.of(JAVA_INT, ADDRESS));
    final MethodHandle bufferErrors =
        function("nft_ctx_buffer_error", FunctionDescriptor.of(JAVA_INT, ADDRESS));
    final MethodHandle output =
        function("nft_ctx_get_output_buffer", FunctionDescriptor.of(ADDRESS, ADDRESS));
    final MethodHandle errors =
        function("nft_ctx_get_error_buffer", FunctionDescriptor.of(ADDRESS, ADDRESS));
    final MethodHandle setFlags =
        function("nft_ctx_output_set_flags", FunctionDescriptor.ofVoid(ADDRESS, JAVA_INT));
    final MethodHandle run =
        function("nft_run_cmd_from_buffer", FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS));

    private MethodHandle function(String name, FunctionDescriptor type) {
      return Linker.nativeLinker().downcallHandle(symbols.findOrThrow(name), type);
    }
  }

  private Library library() {
    if (library == null) {
      try {
        library = new Library();
      } catch (IllegalArgumentException e) {
        throw new NftablesException(
            LIBRARY
                + " is required for virtual IPs and published ports but is not installed; on Debian"
                + " or Ubuntu, run 'apt-get install libnftables1'");
      }
    }
    return library;
  }

  /** Returns the table with the given {@link Table#name}, or empty if it does not exist. */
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
   * @throws NftablesException if a command fails or the library is not installed. In the latter
   *     case, the message names the package to install.
   * @throws dev.skep.net.netlink.KernelException if the kernel does not support netfilter
   */
  public String run(String commands) {
    synchronized (Nftables.class) {
      return runLocked(commands);
    }
  }

  private String runLocked(String commands) {
    // Check first that a netfilter socket can be opened. If the library fails to open one, it
    // terminates the process with exit(3).
    NetlinkSocket.open(NetlinkSocket.Family.NETFILTER).close();
    Library nft = library();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment context = (MemorySegment) nft.create.invokeExact(0);
      try {
        int ignored =
            (int) nft.bufferOutput.invokeExact(context)
                | (int) nft.bufferErrors.invokeExact(context);
        nft.setFlags.invokeExact(context, NUMERIC | HANDLES);
        if ((int) nft.run.invokeExact(context, arena.allocateFrom(commands)) != 0) {
          throw toException(readString((MemorySegment) nft.errors.invokeExact(context)));
        }
        return readString((MemorySegment) nft.output.invokeExact(context));
      } finally {
        nft.free.invokeExact(context);
      }
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException(LIBRARY, e);
    }
  }

  /**
   * Creates an exception from the start of nft's error output, which contains the first error, the
   * failed command and a line that marks the position.
   */
  private static NftablesException toException(String errorOutput) {
    String truncated =
        errorOutput.substring(0, Math.min(MAX_ERROR_LENGTH, errorOutput.length())).strip();
    return new NftablesException("nftables rejected the rules: " + truncated);
  }

  private static String readString(MemorySegment start) {
    return start.reinterpret(Long.MAX_VALUE).getString(0);
  }
}
