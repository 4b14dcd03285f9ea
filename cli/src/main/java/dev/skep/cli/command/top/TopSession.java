package dev.skep.cli.command.top;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.api.wire.rest.UsageView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.InteractiveTerminal;
import dev.skep.cli.command.base.InteractiveTerminal.Size;
import dev.skep.cli.command.base.Invocation;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Runs the interactive {@link TopState} view on the terminal until the user quits. */
final class TopSession {
  private static final String ESC = "\u001b[";

  /**
   * Switches to the alternate screen, hides the cursor and disables line wrapping (see xterm's
   * ctlseqs).
   */
  private static final String ENTER = ESC + "?1049h" + ESC + "?25l" + ESC + "?7l";

  private static final String LEAVE = ESC + "?7h" + ESC + "?25h" + ESC + "?1049l";
  private static final String HOME = ESC + "H";
  private static final String ERASE_TO_END_OF_LINE = ESC + "K";

  /** Refresh interval. Managers do not query the nodes more often than this. */
  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(5);

  /**
   * Minimum delay between refreshes, as a multiple of the time that the last one took. This limits
   * the load on large clusters.
   */
  private static final int REFRESH_BACKOFF_FACTOR = 10;

  private static final Duration LOG_REDRAW_INTERVAL = Duration.ofMillis(100);

  private final Invocation invocation;
  private final DaemonClient daemon;
  private UsageSnapshot snapshot;
  private TopState state = TopState.initial();
  private Size size = new Size(24, 80);
  private String error = "";

  /**
   * Whether the alternate screen is active. A resize event can arrive before the screen is
   * activated.
   */
  private boolean entered;

  private boolean exited;
  private @Nullable ServiceLogTail log;

  TopSession(Invocation invocation, DaemonClient daemon) {
    this.invocation = invocation;
    this.daemon = daemon;
    this.snapshot = fetchSnapshot(daemon, usage(daemon));
  }

  private static UsageView usage(DaemonClient daemon) {
    return daemon.get("/usage", UsageView.class);
  }

  private static UsageSnapshot fetchSnapshot(DaemonClient daemon, UsageView usage) {
    return UsageSnapshot.of(
        usage, daemon.list("/services", ServiceView.class), daemon.list("/tasks", TaskView.class));
  }

  /** Returns the usage tables as plain text, for non-interactive output. */
  static String renderPlain(DaemonClient daemon) {
    UsageSnapshot snapshot = fetchSnapshot(daemon, usage(daemon));
    TopState state = TopState.initial();
    return Columns.table("NODE", state.order().sort(snapshot.nodes()))
        + "\n"
        + Columns.table("SERVICE", state.services(snapshot));
  }

  /**
   * Takes over the terminal until the user quits.
   *
   * @throws DaemonException if the token is revoked or expires
   */
  static void run(Invocation invocation, DaemonClient daemon) throws IOException {
    TopSession session = new TopSession(invocation, daemon);
    try (var _ = invocation.interrupts().register(session::leave);
        var _ = InteractiveTerminal.enterRawMode(session::onResize)) {
      session.interact();
    } finally {
      session.leave();
    }
  }

  /** Handles keys and refreshes the screen, until either activity ends. */
  void interact() {
    enter();
    Executor threads = task -> Thread.ofPlatform().daemon().start(task);
    try {
      CompletableFuture.anyOf(
              CompletableFuture.runAsync(this::keyLoop, threads),
              CompletableFuture.runAsync(this::refreshLoop, threads))
          .join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private void keyLoop() {
    try {
      while (!hasQuit()) {
        onKey(Key.read(invocation.in()));
      }
    } catch (IOException e) {
      throw CliException.failed("cannot read from the terminal: " + e.getMessage());
    }
  }

  private synchronized void enter() {
    entered = true;
    invocation.out().writeBytes(ENTER.getBytes(UTF_8));
    draw();
  }

  private synchronized void leave() {
    if (!exited) {
      exited = true;
      if (entered) {
        invocation.out().writeBytes(LEAVE.getBytes(UTF_8));
        invocation.out().flush();
      }
    }
  }

  private synchronized boolean hasQuit() {
    return state.quit();
  }

  private synchronized void onResize(Size newSize) {
    size = newSize;
    draw();
  }

  private synchronized void onKey(Key key) {
    state = state.handleKey(key, snapshot);
    @Nullable ServiceLogTail open = log;
    if (state.showingLogs() && open == null) {
      ServiceLogTail opened = new ServiceLogTail(daemon, state.selected());
      log = opened;
      Thread.ofPlatform().daemon().start(() -> redrawLogsLoop(opened));
    } else if (!state.showingLogs() && open != null) {
      open.close();
      log = null;
    }
    draw();
  }

  /**
   * Redraws the logs at a limited rate, because a task can write lines faster than anyone can read
   * them.
   */
  private void redrawLogsLoop(ServiceLogTail logTail) {
    try {
      while (logTail.isOpen()) {
        if (logTail.pollChanged()) {
          draw();
        }
        invocation.sleeper().sleep(LOG_REDRAW_INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void draw() {
    if (!entered || exited) {
      return;
    }
    List<TopScreen.Line> lines =
        log != null
            ? TopScreen.log(state, snapshot, log.lines(), size)
            : TopScreen.tables(state, snapshot, error, size);
    StringBuilder output = new StringBuilder(HOME);
    for (int i = 0; i < lines.size(); i++) {
      TopScreen.Line line = lines.get(i);
      output.append(i == 0 ? "" : "\r\n").append(styled(line));
      // After a full-width line the cursor is on the last character, so erasing would remove it.
      output.append(line.text().length() < size.columns() ? ERASE_TO_END_OF_LINE : "");
    }
    invocation.out().writeBytes(output.toString().getBytes(UTF_8));
    invocation.out().flush();
  }

  private static String styled(TopScreen.Line line) {
    return switch (line.style()) {
      case PLAIN -> line.text();
      case HEADER -> ESC + "1m" + line.text() + ESC + "0m";
      case SELECTED -> ESC + "7m" + line.text() + ESC + "0m";
    };
  }

  private void refreshLoop() {
    try {
      while (!hasQuit()) {
        String problem = "";
        Optional<UsageSnapshot> fetched = Optional.empty();
        Duration elapsed = Duration.ZERO;
        try {
          UsageView usage = usage(daemon);
          // Exclude the usage request from the timing, because it may have waited for an
          // unresponsive node.
          Instant start = invocation.clock().instant();
          fetched = Optional.of(fetchSnapshot(daemon, usage));
          elapsed = Duration.between(start, invocation.clock().instant());
        } catch (DaemonException e) {
          if (e.isTokenRejected()) {
            throw e;
          }
          problem = String.valueOf(e.getMessage());
        }
        onRefresh(fetched, problem);
        Duration delay = elapsed.multipliedBy(REFRESH_BACKOFF_FACTOR);
        invocation
            .sleeper()
            .sleep(delay.compareTo(REFRESH_INTERVAL) > 0 ? delay : REFRESH_INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void onRefresh(Optional<UsageSnapshot> fetched, String problem) {
    snapshot = fetched.orElse(snapshot);
    error = problem;
    draw();
  }
}
