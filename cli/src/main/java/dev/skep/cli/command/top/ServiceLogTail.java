package dev.skep.cli.command.top;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.TaskLogLine;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.EventStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the most recent lines of a service's logs. A background thread follows the logs until this
 * object is closed.
 */
final class ServiceLogTail implements AutoCloseable {
  /** Maximum number of lines kept, which is more than any terminal can show. */
  private static final int MAX_LINES = 500;

  private final Deque<String> lines = new ArrayDeque<>();
  private @Nullable EventStream events;
  private boolean closed;
  private boolean changed = true;

  ServiceLogTail(DaemonClient daemon, String service) {
    String path = "/logs?follow=true&tail=100&service=" + DaemonClient.encode(service);
    Thread.ofPlatform().daemon().start(() -> follow(daemon, path));
  }

  private void follow(DaemonClient daemon, String path) {
    try (EventStream opened = daemon.events(path)) {
      if (!register(opened)) {
        return;
      }
      Optional<EventStream.Event> event = opened.next();
      while (event.isPresent()) {
        add(event.get());
        event = opened.next();
      }
      add("(end of logs)");
    } catch (DaemonException e) {
      add("(" + e.getMessage() + ")");
    }
  }

  private synchronized boolean register(EventStream opened) {
    events = opened;
    return !closed;
  }

  private void add(EventStream.Event event) {
    switch (event.event()) {
      case "line" -> {
        TaskLogLine line = RecordMapper.read(event.data(), TaskLogLine.class);
        add(line.name() + " | " + line.text());
      }
      case "missing" -> add("(" + event.data().at("message").text() + ")");
      default -> {
        // Ignore event types from newer versions of skepd.
      }
    }
  }

  private synchronized void add(String line) {
    lines.addLast(line);
    if (lines.size() > MAX_LINES) {
      lines.removeFirst();
    }
    changed = true;
  }

  /** Returns whether lines have been added since the last call. */
  synchronized boolean pollChanged() {
    boolean wasChanged = changed;
    changed = false;
    return wasChanged;
  }

  synchronized boolean isOpen() {
    return !closed;
  }

  /** Returns the buffered lines, oldest first. */
  synchronized List<String> lines() {
    return List.copyOf(lines);
  }

  @Override
  public void close() {
    @Nullable EventStream open;
    synchronized (this) {
      closed = true;
      open = events;
    }
    if (open != null) {
      open.close();
    }
  }
}
