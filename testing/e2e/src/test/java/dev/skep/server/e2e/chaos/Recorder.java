package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.Effect;
import dev.skep.server.e2e.chaos.Event.Note;
import dev.skep.server.e2e.chaos.Schedule.Step;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Collects the events of a run from all threads, and prints the notes as they arrive. */
final class Recorder {
  private final Queue<Event> events = new ConcurrentLinkedQueue<>();

  void add(Event event) {
    events.add(event);
  }

  void note(String text) {
    Note note = new Note(Instant.now(), text);
    add(note);
    System.out.println(Timeline.line(note.start(), text));
  }

  /** Runs a fault, an action, or a remedy, and records its duration. */
  void disturb(String description, Runnable disturbance) {
    Instant start = Instant.now();
    note("begin " + description);
    try {
      disturbance.run();
    } finally {
      add(new Disturbance(start, Instant.now(), description));
      note("end " + description);
    }
  }

  /** Records that a step has had its effect from the given time until now. */
  void effect(Step step, Instant start) {
    add(new Effect(start, Instant.now(), step));
  }

  History history() {
    return new History(List.copyOf(events));
  }
}
