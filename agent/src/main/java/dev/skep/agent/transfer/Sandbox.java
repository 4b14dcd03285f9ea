package dev.skep.agent.transfer;

import dev.skep.net.netlink.ChrootDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Runs programs that can reach only one volume. The kernel kills them when the thread that started
 * them ends, so only the thread of the pass may start them.
 */
final class Sandbox implements AutoCloseable {
  /** Above this size, sort(1) uses temporary files. */
  private static final String SORT_MEMORY = "32M";

  /** A third of the CPU weight of skepd's threads. Less would starve a pass on a busy node. */
  private static final String NICENESS = "5";

  /** The lowest level of the best-effort class. The idle class could starve a pass. */
  private static final List<String> IO_PRIORITY = List.of("-t", "-c", "2", "-n", "7");

  /** Makes the kernel kill a program before any task if the host runs out of memory. */
  private static final String MAX_OOM_SCORE = "1000";

  private final HostPrograms programs;
  private final Path volume;
  private final boolean live;
  private final ChrootDirectory root;
  private final Set<ChildProcess> children = ConcurrentHashMap.newKeySet();

  /** Consumes the output of a program. */
  interface OutputReader {
    void read(InputStream output) throws IOException;
  }

  /**
   * Creates a sandbox.
   *
   * @param mountPoint any existing directory that contains neither the volume nor the programs
   * @param live whether the volume's service runs, in which case the programs have a low priority
   */
  Sandbox(HostPrograms programs, Path mountPoint, Path volume, boolean writable, boolean live)
      throws IOException, InterruptedException {
    this.programs = programs;
    this.volume = volume;
    this.live = live;
    this.root =
        ChrootDirectory.create(
            mountPoint,
            programs.files(),
            new ChrootDirectory.Content(volume, ListedFile.ROOT.substring(1), writable));
  }

  /**
   * Returns the path at which this process reaches {@link ListedFile#ROOT}. It leads to the same
   * directory after a restore has replaced the volume's data.
   */
  Path volume() {
    return Path.of(root() + ListedFile.ROOT);
  }

  HostPrograms programs() {
    return programs;
  }

  /** Returns the path at which this process reaches the sandbox's root directory. */
  Path root() {
    return root.path();
  }

  /** Starts a program inside the sandbox. See {@link ChildProcess} for {@code isError}. */
  ChildProcess start(List<String> command, Predicate<String> isError) throws IOException {
    return track(confined(command).start(), isError);
  }

  /** Starts a program inside the sandbox, with the lines of a file as further arguments. */
  ChildProcess startForEach(Path lines, List<String> program) throws IOException {
    List<String> command = new ArrayList<>(List.of(programs.path("xargs"), "-0"));
    command.addAll(program);
    return track(confined(command).redirectInput(lines.toFile()).start(), _ -> true);
  }

  /**
   * Passes the volume's files to a reader, as lines for {@link ListedFile} that are sorted. The
   * first path that is too long ends the search, and {@link ListedFile#parse} rejects it. The list
   * would otherwise grow with the square of a tree's depth, and could fill the disk.
   */
  void list(OutputReader reader) throws IOException, InterruptedException {
    List<String> search = new ArrayList<>(List.of(programs.path("find"), ListedFile.ROOT));
    search.addAll(List.of("-printf", ListedFile.FORMAT));
    search.addAll(List.of("-path", "?".repeat(ListedFile.PATH_MAX) + "*", "-quit"));
    List<Process> pipeline =
        ProcessBuilder.startPipeline(
            List.of(confined(search), sorter("-t", " ", "-k", String.valueOf(ListedFile.FIELDS))));
    pipeline.getFirst().getOutputStream().close();
    try (ChildProcess find = track(pipeline.getFirst(), line -> !(live && isVanished(line)));
        ChildProcess sort = track(pipeline.getLast(), _ -> true)) {
      reader.read(sort.process().getInputStream());
      if (sort.await() != 0) {
        throw sort.failure("sort the list of files");
      }
      int code = find.await();
      if (code != 0 && !(live && code == 1 && find.errors().isEmpty())) {
        throw find.failure("list the files");
      }
    }
  }

  private static boolean isVanished(String error) {
    return error.endsWith("No such file or directory")
        || error.endsWith("Not a directory")
        || error.endsWith("Too many levels of symbolic links");
  }

  /** Sorts the lines of a file outside the volume. */
  void sort(Path file) throws IOException, InterruptedException {
    Process sort = sorter("-o", file.toString(), file.toString()).start();
    await(track(sort, _ -> true), "sort the list of files");
  }

  /** Deletes the files and directories whose paths are the lines of a file. */
  void delete(Path paths) throws IOException, InterruptedException {
    await(
        startForEach(paths, List.of(programs.path("rm"), "-rf", "--")),
        "delete files from the copy");
  }

  /** Deletes the files and directories with the given names from the volume's top directory. */
  void deleteEntries(List<String> names) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(programs.path("rm"), "-rf", "--"));
    names.forEach(name -> command.add(ListedFile.ROOT + "/" + name));
    await(start(command, _ -> true), "delete files");
  }

  /** Deletes all files of the volume, and keeps its top directory. */
  void deleteAll() throws IOException, InterruptedException {
    List<String> command =
        List.of(programs.path("find"), ListedFile.ROOT, "-mindepth", "1", "-delete");
    await(start(command, _ -> true), "delete files");
  }

  private static void await(ChildProcess child, String action)
      throws IOException, InterruptedException {
    try (child) {
      if (child.await() != 0) {
        throw child.failure(action);
      }
    }
  }

  /** The temporary files are next to the volume's data, so the engine deletes any that remain. */
  private ProcessBuilder sorter(String... arguments) {
    List<String> command = new ArrayList<>();
    command.addAll(List.of(programs.path("sort"), "-z", "--parallel=1", "-S", SORT_MEMORY));
    command.addAll(List.of("-T", String.valueOf(volume.getParent())));
    command.addAll(List.of(arguments));
    return builder(command);
  }

  private ProcessBuilder confined(List<String> program) {
    List<String> command = new ArrayList<>(List.of(programs.path("chroot"), root().toString()));
    command.addAll(program);
    return builder(command);
  }

  private ProcessBuilder builder(List<String> program) {
    List<String> command =
        new ArrayList<>(List.of(programs.path("setpriv"), "--pdeathsig", "KILL"));
    if (live) {
      command.addAll(List.of(programs.path("nice"), "-n", NICENESS, programs.path("ionice")));
      command.addAll(IO_PRIORITY);
    }
    command.addAll(program);
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().clear();
    builder.environment().put("LC_ALL", "C");
    builder.environment().put("LD_LIBRARY_PATH", programs.libraryPath());
    return builder;
  }

  private ChildProcess track(Process process, Predicate<String> isError) {
    try {
      // A program would inherit the daemon's protection, and a peer can make rsync use memory.
      Files.writeString(Path.of("/proc/" + process.pid() + "/oom_score_adj"), MAX_OOM_SCORE);
    } catch (IOException _) {
      // The program has already exited.
    }
    children.removeIf(child -> !child.process().isAlive());
    ChildProcess child = new ChildProcess(process, isError);
    children.add(child);
    return child;
  }

  /** Stops the programs that are running. Can be called from any thread. */
  void stopPrograms() {
    children.forEach(ChildProcess::close);
  }

  @Override
  public void close() {
    stopPrograms();
    root.close();
  }
}
