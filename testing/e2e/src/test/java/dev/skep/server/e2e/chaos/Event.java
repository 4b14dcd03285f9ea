package dev.skep.server.e2e.chaos;

import com.google.common.collect.Range;
import dev.skep.server.e2e.chaos.Schedule.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** An entry of the {@link History}. All hosts share one clock, so times are comparable. */
sealed interface Event {
  /** Returns the time at which the event began. */
  Instant start();

  /** A fault, an operator action, or a remedy, including the time that it took to undo it. */
  record Disturbance(Instant start, Instant end, String description) implements Event {
    /** Returns whether this is a step with the given operation and node. */
    boolean is(String operation, String node) {
      return description.startsWith(operation + " (" + node + ",");
    }
  }

  /**
   * A period in which a step has verifiably done what it is for. Only the operations of the {@link
   * ScriptedRound} record it.
   */
  record Effect(Instant start, Instant end, Step step) implements Event {
    boolean overlaps(Effect other) {
      return start.isBefore(other.end) && other.start.isBefore(end);
    }
  }

  /** A line of the timeline that no check reads. */
  record Note(Instant start, String text) implements Event {}

  /**
   * A request to a route or to the loopback port through one node, or through the floating address.
   *
   * @param target the route or port, and the node
   * @param detail the cause of a failure, or empty
   */
  record Request(Instant start, Instant end, String target, Outcome outcome, String detail)
      implements Event {
    enum Outcome {
      SUCCEEDED,
      /** The request was refused, or was answered with an error. */
      FAILED,
      /** The request got no response in time, which an overloaded machine can also cause. */
      TIMED_OUT
    }

    boolean succeeded() {
      return outcome == Outcome.SUCCEEDED;
    }
  }

  /**
   * An acknowledged insert. An insert without an acknowledgment may or may not have taken effect,
   * so it is not recorded.
   */
  record Write(Instant start, Instant end, int row) implements Event {}

  /** A POST request that a service has answered. Its ID is unique. */
  record AcceptedPost(Instant start, String id) implements Event {}

  /** The arrival of a POST request in a container, which has logged it outside the cluster. */
  record Delivery(Instant start, String id, String container) implements Event {}

  /** A successful read of the whole ledger. */
  record Read(Instant start, Instant end, Rows rows) implements Event {}

  /**
   * The cluster's status, as one manager reported it.
   *
   * @param problems the problems, or an empty list if the cluster is healthy
   */
  record Status(Instant start, Instant end, String node, List<Problem> problems) implements Event {
    boolean healthy() {
      return problems.isEmpty();
    }
  }

  /**
   * A restore of the ledger's volume that succeeded, or whose outcome is unknown.
   *
   * @param snapshotTime the time of the restored snapshot
   */
  record Restore(Instant start, Instant end, Instant snapshotTime, Consent consent)
      implements Event {
    /** How the operator agreed to the loss of the rows that are newer than the snapshot. */
    enum Consent {
      /** The operator only followed the advice of {@code skep status}. */
      NONE,
      /** The operator chose to go back to the snapshot. */
      REQUESTED,
      /** The command refused, and the operator repeated it with {@code --force}. */
      FORCED
    }
  }

  /** The deliberate deletion of the ledger's volume, after which only a backup has its rows. */
  record VolumeDeleted(Instant start) implements Event {}

  /** A period in which the usage of a node's disk was above its limit. */
  record FullDisk(Instant start, Instant end, String node) implements Event {}

  /**
   * The test restore of a snapshot that is listed as complete.
   *
   * @param start the time of the snapshot
   * @param rows the rows of the restored database, or empty if it could not be read
   * @param detail why it could not be read, or empty
   */
  record Snapshot(Instant start, String id, Optional<Rows> rows, String detail) implements Event {}

  /**
   * A scheduled run, as the cluster lists it.
   *
   * @param start the due time
   * @param owner the name of the job or backup
   */
  record ScheduledRun(Instant start, String owner, int number, boolean succeeded)
      implements Event {}

  /**
   * A line that the job's command logged.
   *
   * @param finished whether the command has reached its end, instead of having started
   */
  record JobLogEntry(Instant start, int run, boolean finished) implements Event {}

  /**
   * A command that deploys a version.
   *
   * @param broken whether the tasks of that version cannot start, or fail every request
   * @param endorsed whether skep reported that the version works, or chose it for a rollback
   */
  record Deployment(Instant start, String command, boolean broken, boolean endorsed)
      implements Event {}

  /**
   * A working version of the project behind a route. The test submits it until it is acknowledged.
   */
  record Revision(Instant start, String route, int version) implements Event {}

  /** A response that names the version of a task, and the versions of its project files. */
  record Page(Instant start, Instant end, String route, String node, String body)
      implements Event {}

  /**
   * An attempt to reach a node's loopback port from another host.
   *
   * @param source the host that made the attempt
   */
  record PortProbe(Instant start, String source, String node, boolean answered) implements Event {}

  /** The running hosts whose kernel has the floating address. They are queried one at a time. */
  record AddressHolders(Instant start, Instant end, List<String> nodes) implements Event {}

  /** An acknowledged apply that creates or renews an expiring stack. */
  record Renewal(Instant start, Instant end, String stack, Duration ttl) implements Event {}

  /**
   * A linearizable read of the expiring stacks.
   *
   * @param deadlines the time at which each stack expires, by its name
   */
  record ExpiringStacks(Instant start, Instant end, Map<String, Instant> deadlines)
      implements Event {}

  /**
   * The life of an expiring stack, until the test has stopped waiting for its removal.
   *
   * @param leftovers the stack and the volumes that it created, if they still exist at the end
   * @param keptOlderVolume whether the volume that existed on the node before the stack still does
   */
  record Expiry(
      Instant start,
      Instant end,
      String stack,
      String node,
      List<String> leftovers,
      boolean keptOlderVolume)
      implements Event {}

  /** The start of a series of prunes, which may delete any volume that no service mounts. */
  record Prune(Instant start, String node) implements Event {}

  /**
   * An entry that the journal's writer has acknowledged.
   *
   * @param start a time after the entry was written
   * @param id the ID of the writer's container, a slash, and a number
   */
  record JournalEntry(Instant start, String node, String id) implements Event {
    String writer() {
      return id.substring(0, id.indexOf('/'));
    }
  }

  /**
   * A linearizable read of the journal's volume.
   *
   * @param capturedAt the time of its standby, or {@link Instant#MIN} if it has no round
   */
  record StandbyReport(Instant start, String primary, Instant capturedAt) implements Event {}

  /**
   * The entries that a cluster has after its recovery.
   *
   * @param current the IDs in the journal's volume
   * @param diverged the IDs in all of its diverged copies, and in those that a restore has left
   * @param copies every copy on any host, including rounds, captures, and renamed volumes
   */
  record JournalCopies(Instant start, Set<String> current, Set<String> diverged, List<Copy> copies)
      implements Event {
    /** A file with entries, whose path is relative to the volumes of its node. */
    record Copy(String node, String path, Set<String> entries) {}
  }

  /**
   * The replacement of the journal's volume on a node with an earlier copy of itself.
   *
   * @param start the time of that copy
   * @param end a time at which the host was off
   */
  record Rewind(Instant start, Instant end, String node) implements Event {
    /** Returns whether the node has lost an entry. */
    boolean destroys(JournalEntry entry) {
      return entry.node().equals(node)
          && entry.start().isAfter(start.minus(JournalCheck.CLOCK_ERROR))
          && entry.start().isBefore(end.plus(JournalCheck.CLOCK_ERROR));
    }
  }

  /** A period in which the journal's primary was lost, and its standby could not run the writer. */
  record UnusableStandby(Instant start, Instant end) implements Event {}

  /** A run of the first remedy of a problem, unless the command has failed. */
  record Remedy(Instant start, Problem problem) implements Event {
    /** Returns whether the journal continued with a snapshot. */
    boolean restoresJournal() {
      return problem
          .remedy()
          .filter(it -> it.startsWith("skep volume restore") && it.contains(Journal.VOLUME))
          .isPresent();
    }
  }

  /**
   * The test restore of a snapshot of the journal that is listed as complete.
   *
   * @param start the time of the snapshot
   * @param entries the IDs in the restored volume, or empty if it could not be read
   * @param detail why it could not be read, or empty
   */
  record JournalSnapshot(Instant start, String id, Optional<Set<String>> entries, String detail)
      implements Event {}

  /**
   * An entry that a service of {@link Mounts} has acknowledged.
   *
   * @param start a time after the entry was written
   * @param volume the name of the mount's volume, or empty for a bind mount
   */
  record MountWrite(Instant start, Mount mount, String node, String id, String volume)
      implements Event {}

  /**
   * A read of a mount in one container, after a recovery.
   *
   * @param entries the IDs, or empty if no container could read them
   */
  record MountRead(Instant start, Mount mount, String node, Optional<Set<String>> entries)
      implements Event {}

  /** A warning of the status that a task has continued without a volume. */
  record LeftBehind(Instant start, String volume, String node) implements Event {}

  /**
   * A line that a member of the clustered service has logged.
   *
   * @param address its address on the stack's network, or empty while it has none
   */
  record MemberReport(
      Instant start, Phase phase, int slot, String task, String node, String address)
      implements Event {
    enum Phase {
      STARTING,
      /** The readiness check passes. The member repeats this report until it exits. */
      READY,
      /** The {@code pre_stop} hook runs. */
      STOPPING
    }
  }

  /**
   * A run of {@code skep cp}.
   *
   * @param identical whether the copy had the content of the original afterward
   */
  record FileCopy(Instant start, boolean confirmed, boolean identical) implements Event {}

  /**
   * The concurrent exchanges of one ID token.
   *
   * @param sessions the number of those that succeeded
   */
  record TokenExchange(Instant start, long sessions) implements Event {}

  /** A fault that hit a transfer in the intended phase. */
  record Interrupted(Instant start) implements Event {}

  /**
   * The repetition of a failed push in a cluster that has recovered.
   *
   * @param detail the error of the command, or empty
   */
  record RepeatedPush(Instant start, String image, boolean confirmed, String detail)
      implements Event {}

  /**
   * An attempt to run a confirmed image after a prune on every node and the loss of one node.
   *
   * @param detail the state of the task if it did not run, or empty
   */
  record ImageRun(Instant start, String image, String lostNode, boolean ran, String detail)
      implements Event {}

  /**
   * The resources that a node's daemon uses.
   *
   * @param memory the resident set size in MiB
   * @param data the size of its data directory without the layer store, in MiB
   * @param layers the size of its layer store in MiB
   * @param history the size of its metric history in KiB, or -1 if it has none
   * @param engine the size of the engine's directory without the volumes, in MiB
   */
  record Footprint(
      Instant start,
      String node,
      long memory,
      long threads,
      long descriptors,
      long data,
      long layers,
      long history,
      long engine)
      implements Event {}

  /** A call of the {@link Receiver}'s heartbeat URL. */
  record Heartbeat(Instant start) implements Event {}

  /**
   * The arrival of a message at the {@link Receiver}.
   *
   * @param id the ID that an alert shares with its recovery message
   * @param objects the kind and name of each affected object, such as {@code node node-1}
   */
  record Message(Instant start, String id, Type type, List<String> objects, String text)
      implements Event {
    enum Type {
      FIRING,
      RESOLVED,
      NOTICE
    }

    String describe() {
      return "message %s: %s".formatted(id, text);
    }
  }

  /** The wait for the recovery message of each open alert, in a cluster that has recovered. */
  record ResolutionWait(Instant start, Instant end) implements Event {}

  /**
   * One of the {@link Drills}, until its alerts were resolved.
   *
   * @param object the kind and name of the object that failed, or empty for a quiet period
   */
  record Drill(Instant start, Instant end, Kind kind, String object) implements Event {
    enum Kind {
      BAD_RELEASE("bad release", 2),
      /** Besides an alert and its recovery, this can cause a notice about a failover. */
      NODE_LOSS("loss of one node", 3),
      QUIET_PERIOD("quiet period", 0);

      final String label;
      final int maxMessages;

      Kind(String label, int maxMessages) {
        this.label = label;
        this.maxMessages = maxMessages;
      }
    }

    Range<Instant> period() {
      return Range.closed(start, end);
    }
  }

  /** The processes, threads, and temporary data that a healthy cluster has not removed. */
  record Leftovers(Instant start, List<String> items) implements Event {}

  /**
   * The wait for the cluster to recover after all faults have ended.
   *
   * @param detail the state of the cluster if it did not recover, or empty
   */
  record RecoveryWait(Instant start, Instant end, boolean recovered, String detail)
      implements Event {}
}
