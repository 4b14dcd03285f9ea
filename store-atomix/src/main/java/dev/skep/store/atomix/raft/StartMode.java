package dev.skep.store.atomix.raft;

import java.util.Set;
import java.util.stream.Collectors;

/**
 * Specifies whether a member bootstraps a new cluster or joins an existing one. After the first
 * start, the stored configuration takes precedence, and this setting matters only if the member's
 * files are lost. A joining member is then readmitted, whereas a bootstrapping member would start
 * with an empty state.
 */
public sealed interface StartMode {
  /**
   * Bootstraps a new cluster, either alone or with other members that are started with the same
   * member set.
   *
   * @param members the node IDs of all initial members, including this one
   */
  record Bootstrap(Set<String> members) implements StartMode {}

  /**
   * Joins an existing cluster. The member must first be added on the leader with {@link
   * RaftNode#addMember}.
   *
   * @param seeds the node IDs of the members to contact, excluding this one; empty when restarting
   *     a single-member cluster
   */
  record Join(Set<String> seeds) implements StartMode {}

  /** Returns the listed members other than {@code self}. */
  default Set<String> peersOf(String self) {
    Set<String> listed =
        switch (this) {
          case Bootstrap bootstrap -> bootstrap.members();
          case Join join -> join.seeds();
        };
    return listed.stream().filter(id -> !id.equals(self)).collect(Collectors.toSet());
  }
}
