package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import java.util.Set;

/**
 * A fault or an operator action.
 *
 * @param needs the resources that the operation uses exclusively; it waits until they are free
 */
record Operation(String name, Set<Resource> needs, Body body) {
  /** Something that two operations cannot change at the same time. */
  enum Resource {
    /** The moves that the test interrupts. Their operations acquire further resources later. */
    MOVES,
    /** The pushes of images. Their operations acquire further resources later. */
    PUSHES,
    /** The files of {@code skep cp}. Their operations acquire further resources later. */
    COPIES,
    /** The journal's standby. Its operations acquire further resources later. */
    JOURNAL,
    /** The daemon of the step's host. */
    DAEMON,
    /** The Docker Engine of the step's host. */
    ENGINE,
    /** The partitions between all hosts. */
    NETWORK,
    /** The files of the stack that is deployed with {@code skep apply}. */
    STACK,
    /** The file of the clustered service. */
    MEMBERS,
    /** The Git repository. */
    REPOSITORY,
    /** The image tag that a service follows. */
    TAG,
    /** The restores of the ledger's volume. */
    RESTORES;

    /** Returns the name of the resource's instance for a host. */
    String key(Host host) {
      return this == DAEMON || this == ENGINE ? this + " " + host : name();
    }
  }

  /** The implementation of an operation. */
  interface Body {
    /**
     * Performs the operation, and undoes any lasting effect before it returns. Other operations run
     * concurrently, so commands can fail. An exception means that the test itself is broken.
     */
    void run(Workload workload, Host host, Step step);
  }

  static Operation of(String name, Body body, Resource... needs) {
    return new Operation(name, Set.of(needs), body);
  }
}
