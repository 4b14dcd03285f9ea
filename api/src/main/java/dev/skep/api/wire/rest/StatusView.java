package dev.skep.api.wire.rest;

import dev.skep.api.model.WarningReason;
import dev.skep.api.value.Immutable;
import dev.skep.api.wire.rest.NodeStatusView.Certificate;
import dev.skep.api.wire.rest.NodeStatusView.Disk;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A summary of the cluster's health.
 *
 * @param state the worst state of any problem, or {@code Healthy} if there are no problems
 * @param quorum the availability of the managers
 * @param nodes the number of nodes in each state
 * @param stacks the number of stacks in each state
 * @param services the number of services in each state
 * @param problems everything that is not healthy, worst first and at most {@link #MAX_PROBLEMS}
 * @param omittedProblems the number of problems beyond that limit
 * @param warnings the risks that do not affect the state, at most {@link #MAX_PROBLEMS}
 * @param disk the fullest disk, or null if no node reported one
 * @param certificate the certificate that expires first, or null if no node reported one
 * @param uncheckedNodes the number of nodes that did not report their disks and certificates
 * @param floatingAddresses the floating addresses, sorted by name
 */
public record StatusView(
    String state,
    Quorum quorum,
    Counts nodes,
    Counts stacks,
    Counts services,
    List<Problem> problems,
    int omittedProblems,
    List<Warning> warnings,
    @Nullable Disk disk,
    @Nullable Certificate certificate,
    int uncheckedNodes,
    List<Address> floatingAddresses) {

  /** Maximum number of listed problems, which limits the response size during a large outage. */
  public static final int MAX_PROBLEMS = 200;

  public StatusView {
    problems = Immutable.list(problems);
    warnings = Immutable.list(warnings);
    floatingAddresses = Immutable.list(floatingAddresses);
  }

  /**
   * The availability of the managers.
   *
   * @param available whether the cluster has a quorum; if false, the rest of the status is this
   *     manager's last known state
   * @param managers the number of managers
   * @param reachable the number of managers that can commit changes, or 0 without a quorum
   * @param margin the number of additional managers that can fail without a loss of quorum
   * @param leader the leader's hostname, or empty without a quorum
   */
  public record Quorum(boolean available, int managers, int reachable, int margin, String leader) {}

  /**
   * The number of objects in each health state.
   *
   * @param healthy the number of healthy objects
   * @param progressing the number of progressing objects
   * @param degraded the number of degraded objects
   */
  public record Counts(int healthy, int progressing, int degraded) {}

  /**
   * Something that is not healthy.
   *
   * @param kind one of {@code cluster}, {@code node}, {@code certificate}, {@code service}, {@code
   *     volume}, or {@code route}, or another manifest kind that has a health condition, such as
   *     {@code backup}
   * @param id the object's ID; for a certificate, the ID of its node; for a route, its name
   * @param name the object's name; for a certificate, the hostname of its node
   * @param health the condition
   */
  public record Problem(String kind, String id, String name, HealthView health) {}

  /**
   * A risk in a cluster that otherwise works.
   *
   * @param reason the kind of risk as a CamelCase word, for example {@code EvenManagerCount}
   * @param message a human-readable explanation, with the remedy
   */
  public record Warning(String reason, String message) {
    /** Creates a warning. */
    public static Warning of(WarningReason reason, String message) {
      return new Warning(reason.wireName(), message);
    }

    /** Returns whether the warning has the given reason. */
    public boolean is(WarningReason expected) {
      return reason.equals(expected.wireName());
    }
  }

  /**
   * The location of a floating address.
   *
   * @param name the name of the floating address
   * @param address the IP address, or empty if the holder only runs a hook
   * @param holder the name of the node that holds the address, or empty if there is none or the
   *     cluster has no quorum
   */
  public record Address(String name, String address, String holder) {}
}
