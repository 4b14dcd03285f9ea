package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.DetachedProcess;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessIdentity;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/** Starts and removes test beds. */
final class TestBedLifecycle {
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(30);

  private TestBedLifecycle() {}

  static TestBed start(TestBedDirectory files, TestBedSpec spec) {
    Prerequisites.ensure(spec.engines() != Engines.NONE, spec.registry());
    claim(files);
    Optional<DetachedProcess> launch = Optional.empty();
    try {
      files.writeScripts();
      launch = Optional.of(launchInit(files));
      TestBed bed = boot(files, spec, launch.get());
      TestBedDirectory.write(files.spec(), spec.serialize());
      if (spec.detached()) {
        detach(launch.get());
      }
      return bed;
    } catch (RuntimeException e) {
      try {
        launch.ifPresent(started -> started.process().signal("KILL"));
        remove(files);
      } catch (RuntimeException cleanupFailure) {
        e.addSuppressed(cleanupFailure);
      }
      throw e;
    }
  }

  private static DetachedProcess launchInit(TestBedDirectory files) {
    String script = files.script("bed.sh").toString();
    return DetachedProcess.start(
        List.of("unshare", "--mount", "--uts", "--net", "--pid", "--fork", "--", "sh", script),
        Map.of(),
        DetachedProcess.Input.PARENT_PIPE,
        files.log());
  }

  private static TestBed boot(TestBedDirectory files, TestBedSpec spec, DetachedProcess launch) {
    TestBedDirectory.write(files.launcher(), launch.launcher().toString());
    TestBedDirectory.write(files.process(), launch.process().toString());
    TestBedAddresses addresses = new VirtualSwitch(launch.process()).connectOutside();
    TestBedDirectory.write(files.number(), Integer.toString(addresses.number()));
    TestBed bed = new TestBed(files, spec, addresses, launch.process(), Optional.of(launch));
    installLatestEngine(bed, files);
    bootAll(bed);
    return bed;
  }

  private static void installLatestEngine(TestBed bed, TestBedDirectory files) {
    List<Host> newest =
        bed.hosts().stream()
            .filter(host -> bed.spec().engines().usesNewest(bed.hosts().indexOf(host) + 1))
            .toList();
    if (!newest.isEmpty()) {
      Path engine = SidPackages.ENGINE.get(files.script("sid.sh"));
      System.err.println(engine.getFileName() + " from Debian sid runs on " + newest);
      newest.forEach(host -> new HostDirectory(host.directory()).overlayUsr(engine));
    }
  }

  /** Kills the test bed's processes, waits for them to exit and deletes its files. */
  static void remove(TestBedDirectory files) {
    Optional<ProcessIdentity> init = TestBedDirectory.readProcess(files.process());
    init.filter(ProcessIdentity::isAlive)
        .ifPresent(alive -> {
          // Once this test bed has stopped, another one may reuse its network interface name.
          files.addresses().ifPresent(VirtualSwitch::disconnectOutside);
          alive.signal("KILL");
          ControlGroups.thaw(controlGroup(alive));
        });
    boolean exited =
        Wait.until(
            EXIT_TIMEOUT,
            () ->
                Stream.of(files.process(), files.launcher())
                    .flatMap(file -> TestBedDirectory.readProcess(file).stream())
                    .noneMatch(ProcessIdentity::isAlive));
    if (!exited) {
      throw new TestBedException(
          "the init process of the test bed in %s did not exit after being killed"
              .formatted(files.path()));
    }
    hostDirectories(files).forEach(entry -> new HostDirectory(entry).awaitExit());
    init.ifPresent(exitedInit -> ControlGroups.remove(controlGroup(exitedInit)));
    files.delete();
  }

  static String controlGroup(ProcessIdentity init) {
    return "skep-bed-" + init.pid() + "-" + init.startTicks();
  }

  /**
   * Runs all steps concurrently, waits for all of them and then throws the first failure, if any.
   */
  static void inParallel(List<Runnable> steps) {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Callable<Object>> calls = steps.stream().map(Executors::callable).toList();
      for (Future<Object> entry : threads.invokeAll(calls)) {
        entry.get();
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException failure
          ? failure
          : new TestBedException("unexpected failure: " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TestBedException("interrupted", e);
    }
  }

  private static void claim(TestBedDirectory files) {
    ProcessIdentity self = ProcessIdentity.self();
    if (files.claim(self)) {
      return;
    }
    boolean detached =
        TestBedDirectory.read(files.spec())
            .map(TestBedSpec::parse)
            .filter(TestBedSpec::detached)
            .isPresent();
    boolean up = isAlive(files.process());
    if (up && detached || isAlive(files.owner())) {
      throw new TestBedException(
          "a test bed is already running in %s; stop it first or use a different directory"
              .formatted(files.path()));
    }
    remove(files);
    if (!files.claim(self)) {
      throw new TestBedException(
          "another process is starting a test bed in %s; use a different directory"
              .formatted(files.path()));
    }
  }

  private static boolean isAlive(Path file) {
    return TestBedDirectory.readProcess(file).filter(ProcessIdentity::isAlive).isPresent();
  }

  private static void bootAll(TestBed bed) {
    List<Runnable> steps = new ArrayList<>();
    for (Host host : bed.hosts()) {
      steps.add(() -> initialBoot(bed, host));
    }
    bed.registry()
        .ifPresent(registry ->
            steps.add(() -> {
              registry.host().boot();
              bed.images().publish(Images.STANDARD);
            }));
    inParallel(steps);
  }

  private static void initialBoot(TestBed bed, Host host) {
    if (bed.spec().diskMebibytes() > 0) {
      mountDisk(bed, host.disk());
    }
    host.boot();
    if (bed.spec().engines() != Engines.NONE && !bed.spec().registry()) {
      bed.images().load(List.of(host), Images.STANDARD);
    }
  }

  /** Mounts a disk in the test bed's namespace, so that the host inherits it on every boot. */
  private static void mountDisk(TestBed bed, Path disk) {
    try {
      Files.createDirectories(disk);
    } catch (IOException e) {
      throw new TestBedException("cannot create %s: %s".formatted(disk, e), e);
    }
    List<String> command = bed.bridge().init().nsenterPrefix("mount");
    command.addAll(List.of("mount", "-t", "tmpfs", "-o"));
    command.addAll(List.of("size=" + bed.spec().diskMebibytes() + "m", "tmpfs", disk.toString()));
    Command.of(command).run().orThrow();
  }

  /** Instructs the init process to keep running after its standard input closes. */
  private static void detach(DetachedProcess launch) {
    try {
      launch.outer().outputWriter(StandardCharsets.US_ASCII).append("stay\n").close();
    } catch (IOException e) {
      throw new TestBedException("the test bed's init process has exited: " + e.getMessage(), e);
    }
  }

  private static List<Path> hostDirectories(TestBedDirectory files) {
    if (!Files.isDirectory(files.hosts())) {
      return List.of();
    }
    try (Stream<Path> directories = Files.list(files.hosts())) {
      return directories.toList();
    } catch (IOException e) {
      throw new TestBedException("cannot list %s: %s".formatted(files.hosts(), e), e);
    }
  }
}
