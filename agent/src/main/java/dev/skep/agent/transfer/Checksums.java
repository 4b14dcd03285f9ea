package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.OpenFile;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the files of a batch again with cksum(1), to verify the copy independently of rsync. */
final class Checksums {
  /** Limits memory. Only the hard links of one inode can make a batch this large. */
  private static final long MAX_NAME_BYTES = 32 << 20;

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /** How long cksum may read nothing, as it does if a task has replaced a file with a FIFO. */
  private static final int MAX_IDLE_POLLS = 20;

  /** The start of a line of cksum, which has the CRC and the size. The unescaped name follows. */
  private static final Pattern SUM = Pattern.compile("(\\d+ \\d+) ");

  private static final Pattern READ_BYTES = Pattern.compile("rchar: (\\d+)");

  private final Sandbox sandbox;
  private final boolean live;
  private final LongConsumer onProgress;

  /** The checksum of a file, and what its path referred to just before it was read. */
  record Entry(ListedFile file, String sum) {
    String line() {
      return lineWith(file.inode());
    }

    /** Returns the line that the same content has in another inode. */
    String lineWith(String inode) {
      return inode + " " + sum + " " + file.path();
    }
  }

  /**
   * Creates the reader.
   *
   * @param live whether to omit the files that cannot be read, instead of failing
   * @param onProgress receives the bytes that have been read of a batch, on another thread
   */
  Checksums(Sandbox sandbox, boolean live, LongConsumer onProgress) {
    this.sandbox = sandbox;
    this.live = live;
    this.onProgress = onProgress;
  }

  /**
   * Returns the checksums of the regular files that are not empty and that match a filter.
   *
   * @param names a file that has the paths as lines, and that is overwritten
   */
  List<Entry> read(Path names, Predicate<ListedFile> filter)
      throws IOException, InterruptedException {
    return collect(
        names,
        filter,
        paths -> {
          try (OutputStream output = NulLines.create(names)) {
            for (String path : paths) {
              NulLines.write(output, path);
            }
          }
          return parse(cksum(names), paths);
        });
  }

  /**
   * Like {@link #read(Path, Predicate)}, but skips holes, which cksum cannot do. The checksums are
   * not comparable with those of cksum.
   *
   * @param meter receives the length of each read
   */
  List<Entry> readSparse(Path names, Predicate<ListedFile> filter, FileCopier.Meter meter)
      throws IOException, InterruptedException {
    return collect(names, filter, paths -> sumPages(paths, meter));
  }

  private Map<String, String> sumPages(Collection<String> paths, FileCopier.Meter meter)
      throws IOException {
    Map<String, String> sums = new HashMap<>();
    try (FileTree files = new FileTree(sandbox.volume());
        DataPages pages = new DataPages(meter)) {
      for (String path : paths) {
        try (FileHandle file = files.find(path)) {
          if (file != null && file.status().isRegular()) {
            long size = file.status().size();
            try (OpenFile content = file.open(false)) {
              sums.put(path, SparseCrc.of(pages.of(content, 0, size), size) + " " + size);
            }
          }
        }
      }
    }
    return sums;
  }

  /** Returns the checksums by path, and omits the files that could not be read. */
  private interface Algorithm {
    Map<String, String> sum(Collection<String> paths) throws IOException, InterruptedException;
  }

  private List<Entry> collect(Path names, Predicate<ListedFile> filter, Algorithm algorithm)
      throws IOException, InterruptedException {
    requireBounded(Files.size(names));
    List<ListedFile> files = describe(names).stream().filter(filter).toList();
    if (files.isEmpty()) {
      return List.of();
    }
    Map<String, String> pathsByInode = new LinkedHashMap<>();
    files.forEach(file -> pathsByInode.putIfAbsent(identity(file), file.path()));
    Map<String, String> sums = algorithm.sum(pathsByInode.values());
    List<Entry> entries = new ArrayList<>();
    for (ListedFile file : files) {
      String sum = sums.get(pathsByInode.get(identity(file)));
      if (sum != null) {
        entries.add(new Entry(file, sum));
      }
    }
    return entries;
  }

  /** Is equal for hard links. An inode number alone can repeat in the subvolumes of Btrfs. */
  private static String identity(ListedFile file) {
    return file.isLinked() ? file.version() : file.path();
  }

  /** Fails if the names of a batch are too long to keep in memory. */
  static void requireBounded(long nameBytes) throws ProtocolException {
    if (nameBytes > MAX_NAME_BYTES) {
      throw new ProtocolException("a file has too many hard links to copy; remove some of them");
    }
  }

  private List<ListedFile> describe(Path names) throws IOException, InterruptedException {
    HostPrograms programs = sandbox.programs();
    String script = "exec \"$0\" \"$@\" -maxdepth 0 -type f -size +0 -printf '%s'";
    List<String> command =
        List.of(
            programs.path("sh"), "-c", script.formatted(ListedFile.FORMAT), programs.path("find"));
    try (ChildProcess find = sandbox.startForEach(names, command)) {
      List<ListedFile> files = new ArrayList<>();
      NulLines lines = new NulLines(find.process().getInputStream());
      for (String line = lines.next(); line != null; line = lines.next()) {
        files.add(ListedFile.parse(line));
      }
      finish(find);
      return files;
    }
  }

  private String cksum(Path names) throws IOException, InterruptedException {
    try (ChildProcess cksum =
        sandbox.startForEach(names, List.of(sandbox.programs().path("cksum")))) {
      Thread.startVirtualThread(() -> watch(cksum));
      String output = new String(cksum.process().getInputStream().readAllBytes(), ISO_8859_1);
      finish(cksum);
      return output;
    }
  }

  private void finish(ChildProcess child) throws IOException, InterruptedException {
    if (child.await() != 0 && !live) {
      throw child.failure("verify the files");
    }
  }

  /** Returns the checksums by path. The output omits the files that could not be read. */
  private static Map<String, String> parse(String output, Collection<String> paths) {
    Map<String, String> sums = new HashMap<>();
    Matcher sum = SUM.matcher(output);
    int position = 0;
    for (String path : paths) {
      if (sum.region(position, output.length()).lookingAt()
          && output.startsWith(path + "\n", sum.end())) {
        sums.put(path, sum.group(1));
        position = sum.end() + path.length() + 1;
      }
    }
    return sums;
  }

  private void watch(ChildProcess cksum) {
    try {
      long previous = 0;
      int idlePolls = 0;
      while (!cksum.process().waitFor(POLL_INTERVAL)) {
        long bytes =
            Stream.concat(Stream.of(cksum.process().toHandle()), cksum.process().descendants())
                .mapToLong(Checksums::readBytes)
                .sum();
        if (bytes != previous) {
          previous = bytes;
          idlePolls = 0;
          onProgress.accept(bytes);
        } else if (live && ++idlePolls >= MAX_IDLE_POLLS) {
          cksum.close();
        }
      }
    } catch (InterruptedException _) {
      cksum.close();
    }
  }

  /** Returns the bytes that a process and its finished children have read (proc_pid_io(5)). */
  private static long readBytes(ProcessHandle process) {
    try {
      Matcher bytes =
          READ_BYTES.matcher(Files.readString(Path.of("/proc/" + process.pid() + "/io")));
      return bytes.find() ? Long.parseLong(bytes.group(1)) : 0;
    } catch (IOException _) {
      // The process has exited.
      return 0;
    }
  }
}
