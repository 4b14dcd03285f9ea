package dev.skep.server.ops.access;

import dev.skep.admission.decision.ObjectChange;
import java.util.List;
import java.util.StringJoiner;

/** Collects what the operations of one request did, for its audit record. Thread-safe. */
public final class AuditNotes {
  /** Maximum number of objects to name, because one apply can change thousands. */
  private static final int MAX_OBJECTS = 20;

  private final StringJoiner text = new StringJoiner(", ");
  private boolean hasChanges;
  private boolean isRelayed;

  /** Notes an action. The text must not contain secrets or environment values. */
  public synchronized void add(String action) {
    text.add(action);
  }

  /** Notes an action in a container, whose result this request does not learn. */
  public synchronized void addRelayed(String action) {
    isRelayed = true;
    add(action);
  }

  public synchronized boolean isRelayed() {
    return isRelayed;
  }

  /** Notes the objects that a commit changed. Their fields are omitted, as they can be secret. */
  synchronized void addChanges(List<ObjectChange> changes) {
    List<ObjectChange> effective = changes.stream().filter(ObjectChange::isChange).toList();
    hasChanges |= !effective.isEmpty();
    for (ObjectChange change : effective.subList(0, Math.min(effective.size(), MAX_OBJECTS))) {
      add(
          String.join(
              " ", change.kind().displayName(), change.name(), change.action().displayName()));
    }
    if (effective.size() > MAX_OBJECTS) {
      add("and " + (effective.size() - MAX_OBJECTS) + " more");
    }
  }

  /** Returns whether the request has committed a change. */
  public synchronized boolean hasChanges() {
    return hasChanges;
  }

  public synchronized String text() {
    return text.toString();
  }
}
