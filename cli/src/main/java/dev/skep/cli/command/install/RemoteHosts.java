package dev.skep.cli.command.install;

import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.Invocation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** The hosts that one command has logged in to, and their problems. */
final class RemoteHosts implements AutoCloseable {
  /** Limits the number of uploads that share this computer's connection. */
  private static final int MAX_PARALLEL = 8;

  private static final String INTERRUPTED =
      "\nInterrupted. Some hosts may have been changed. To continue, run the same command again.";

  private final List<RemoteHost> hosts = new ArrayList<>();
  private final HostProblems problems = new HostProblems();
  private final Invocation.InterruptRegistry.Registration interruptNotice;

  /** Logs in to one host at a time, because ssh may prompt. A failed login becomes a problem. */
  RemoteHosts(List<DaemonHost.Ssh> addresses, Invocation invocation) {
    for (DaemonHost.Ssh address : addresses) {
      invocation.out().println("Checking " + RemoteHost.login(address));
      invocation.out().flush();
      problems.attempt(
          RemoteHost.login(address), () -> hosts.add(new RemoteHost(address, invocation)));
    }
    interruptNotice = noticeOnInterrupt(invocation);
  }

  /** Prints how to continue if the user interrupts the command. */
  static Invocation.InterruptRegistry.Registration noticeOnInterrupt(Invocation invocation) {
    return invocation.interrupts().register(() -> invocation.printNotice(INTERRUPTED));
  }

  /** Returns the hosts whose login succeeded, in the given order. */
  List<RemoteHost> all() {
    return List.copyOf(hosts);
  }

  HostProblems problems() {
    return problems;
  }

  /** Runs an action on all hosts concurrently, and records its failures as problems. */
  void inParallel(Consumer<RemoteHost> action) {
    try (ExecutorService threads = Executors.newFixedThreadPool(MAX_PARALLEL)) {
      hosts.stream()
          .map(host ->
              CompletableFuture.runAsync(
                  () -> problems.attempt(host.facts().login(), () -> action.accept(host)), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  @Override
  public void close() {
    interruptNotice.close();
    hosts.forEach(RemoteHost::close);
  }
}
