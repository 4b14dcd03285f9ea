package dev.skep.api.model;

import dev.skep.api.value.Strings;

/**
 * The catalog of the reasons for warnings about a requested change. The reference page
 * docs/reference/reasons.md is generated from it. A released name must not change.
 */
public enum ChangeRisk {
  ADDRESS_RELEASED("A floating address that serves clients is removed from its interface."),
  ADDRESS_TAKEOVER(
      "A restored cluster or a removed node may take a floating address from the original cluster."),
  BACKUP_INCOMPLETE("A backup omits data."),
  BUDGET_EXCEEDED("A disruption budget does not allow the tasks to stop."),
  DATA_LOSS("The change can lose writes, a volume, or the access to snapshots."),
  FAILOVER_UNAVAILABLE("A volume cannot fail over as configured."),
  FILES_CHANGED("The stack was last applied from other files."),
  HOST_SHARED("A route shares its host with another stack or the dashboard."),
  HOST_SUSPENDED("The host of a route is suspended, so clients get its maintenance page."),
  IMAGE_UNAVAILABLE("A node may lack the image of a service."),
  IMAGE_UPDATE_FORCED(
      "A service that follows its tag takes a digest before its settings allow it."),
  IMAGE_UPDATE_HELD(
      "A service keeps its image although the tag has moved, because of its data or its settings."),
  JOB_AFFECTED("A job runs again, is skipped, or uses a volume that changes."),
  MANAGED_ELSEWHERE("A Git source or the next apply reverts the change."),
  NAME_AMBIGUOUS("A service resolves one name to services of several other stacks."),
  NO_EFFECT("A part of the request has no effect."),
  NO_ELIGIBLE_NODE("No node can run a service or hold a floating address."),
  NODE_NAME_IN_USE("A constraint or mount depends on the name of a node."),
  OBJECTS_ADOPTED("An apply set takes over existing objects."),
  OBJECTS_REMOVED("The files omit objects, which may be a mistake."),
  OUTDATED_CONTENT("A service has an earlier version of a secret or config."),
  PINNED_TASKS("Tasks cannot move off a node without their volumes or unfinished work."),
  PORT_OPENED("A private port becomes reachable from other hosts."),
  PROXY_OUTDATED("A disconnected node keeps its previous routes."),
  ROLLBACK_TARGET("The target of a rollback has failed, or is not the previous revision."),
  STACK_EXPIRES("The stack has a time to live, which affects its volumes."),
  STACK_NEEDED("A stack or service that another stack depends on is removed, or does not exist."),
  STACK_NOT_RETAINED("The removed stack cannot be restored."),
  SUBNET_OVERLAP("A subnet overlaps a route of a host."),
  VOLUME_ABANDONED("Existing data is no longer available to a service."),
  VOLUME_MISSING("No node has an external volume."),
  VOLUME_SHARED("Several replicas start to write to a volume that had one writer."),
  VOLUME_USAGE("A service mounts a volume in a way that puts its data at risk.");

  private final String meaning;

  ChangeRisk(String meaning) {
    this.meaning = meaning;
  }

  /** Returns the name that the API shows, such as {@code PortOpened}. */
  public String wireName() {
    return Strings.camelCase(name());
  }

  String meaning() {
    return meaning;
  }
}
