/**
 * The controllers, which reconcile the actual state of the cluster with the desired state. Each
 * controller is a pure function from a slice of the cluster state to a {@link
 * dev.skep.controllers.Plan}.
 *
 * <p>The controllers are in the packages {@code service}, {@code task}, {@code nodeavailability},
 * {@code rollingupdate}, {@code rollback}, {@code network}, {@code certificate}, {@code gitsync},
 * {@code stack}, {@code ingress}, {@code backup}, {@code volume} and {@code gc}, which never import
 * each other. They share the rules in {@code slots}, {@code placement} and {@code health}. The
 * driver in {@code runtime} runs all controllers.
 *
 * <p>A <em>planner</em> makes the decisions of a background task, which performs I/O on the leader.
 * Planners are as pure as controllers, but the driver does not run them. The package {@code
 * autoscale} has only planners.
 *
 * <p>Controllers never use threads, clocks or random numbers. The current time is passed as an
 * argument, new IDs are derived deterministically, and every effect is a mutation that the store
 * applies or rejects.
 *
 * <p>Only admission writes the desired state that users specify. System-managed state has exactly
 * one writer for each row of the table below, so that two controllers never compete for the same
 * field. The table uses these terms:
 *
 * <ul>
 *   <li>A task is <em>dead</em> if it is the newest desired task in its slot and it has terminated,
 *       or its node is down or removed. A task with a pinned volume is not dead while its node is
 *       down. A singleton is also dead once a restart of skepd has outlasted its lease.
 *   <li>A node is <em>ineligible</em> if it has a task of a global service or global job that
 *       should not run on it.
 *   <li>A task is <em>evicted</em> if its node is drained, shuts down or no longer meets its
 *       requirements, or if its volume is being moved, is held, or is bound to another node.
 *   <li>A <em>move</em> starts a second task in a slot to rebalance a service, and ends when one of
 *       the two is stopped. Admission requests a rebalance by resetting its status.
 * </ul>
 *
 * <p>Allocating addresses also moves a task to {@code pending}, and assigning a node moves it to
 * {@code assigned} and binds its volumes. Admission writes the members of an apply set; controllers
 * only remove members that no longer exist. Admission also queues manual runs and suspends
 * schedules in a job's history, and starts one-off tasks. The backup task records holds, results
 * and restores through admission, and {@code BackupController} fails those that exceed a deadline.
 * Admission records the final outcome of a stack revision when it adds the next one. It also renews
 * the lifetime of a stack, and creates the volume cleanup of an expiring stack that a user removes.
 * Any controller can record events, and can raise the version of a service to claim its disruption
 * budget. An update removes its override of that budget when it completes. The writer {@code
 * Eviction} means the controllers that use that class, and {@code gc} means the controllers in that
 * package.
 *
 * <table>
 * <caption>Writers of system-managed state</caption>
 * <tr><th>object or field</th><th>condition</th><th>mutation</th><th>writer</th></tr>
 * <tr><td>Node.description</td><td>always</td><td>DescribeNode</td><td>NodeAvailabilityController</td></tr>
 * <tr><td>Node.status</td><td>always</td><td>ReportNode</td><td>NodeAvailabilityController</td></tr>
 * <tr><td>Task</td><td>the slot is empty</td><td>Put</td><td>ReplicatedServiceController</td></tr>
 * <tr><td>Task</td><td>the node has no task</td><td>Put</td><td>GlobalServiceController</td></tr>
 * <tr><td>Task</td><td>the job is incomplete</td><td>Put</td><td>JobController</td></tr>
 * <tr><td>Task</td><td>the spec changed</td><td>Put</td><td>RollingUpdateController</td></tr>
 * <tr><td>Task</td><td>replaces a dead task</td><td>Put</td><td>RestartController</td></tr>
 * <tr><td>Task</td><td>replaces an evicted task</td><td>Put</td><td>Eviction</td></tr>
 * <tr><td>Task</td><td>moves a task</td><td>Put</td><td>RebalanceController</td></tr>
 * <tr><td>Task.node</td><td>always</td><td>AssignTask</td><td>SchedulerController</td></tr>
 * <tr><td>Task.revision</td><td>always</td><td>SetTaskRevision</td><td>RollingUpdateController</td></tr>
 * <tr><td>Task.addresses</td><td>always</td><td>AllocateTask</td><td>AllocationController</td></tr>
 * <tr><td>Task.status</td><td>the node reports</td><td>ReportTask</td><td>its node's session</td></tr>
 * <tr><td>Task.status</td><td>rejected</td><td>ReportTask</td><td>Eviction</td></tr>
 * <tr><td>Task.status</td><td>orphaned</td><td>ReportTask</td><td>OrphanedTaskController</td></tr>
 * <tr><td>Task.desired</td><td>running</td><td>SetDesiredState</td><td>RestartController</td></tr>
 * <tr><td>Task.desired</td><td>complete</td><td>SetDesiredState</td><td>RestartController</td></tr>
 * <tr><td>Task.desired</td><td>shutdown: dead</td><td>SetDesiredState</td><td>RestartController</td></tr>
 * <tr><td>Task.desired</td><td>shutdown: outdated</td><td>SetDesiredState</td><td>RollingUpdateController</td></tr>
 * <tr><td>Task.desired</td><td>shutdown: evicted</td><td>SetDesiredState</td><td>Eviction</td></tr>
 * <tr><td>Task.desired</td><td>shutdown: a move ended</td><td>SetDesiredState</td><td>RebalanceController</td></tr>
 * <tr><td>Task.desired</td><td>shutdown: node ineligible</td><td>SetDesiredState</td><td>GlobalServiceController</td></tr>
 * <tr><td>Task.desired</td><td>shutdown: job node ineligible</td><td>SetDesiredState</td><td>JobController</td></tr>
 * <tr><td>Task.desired</td><td>remove</td><td>SetDesiredState</td><td>ReplicatedServiceController</td></tr>
 * <tr><td>Task.desired</td><td>remove: global service</td><td>SetDesiredState</td><td>GlobalServiceController</td></tr>
 * <tr><td>Task.desired</td><td>remove: job</td><td>SetDesiredState</td><td>JobController</td></tr>
 * <tr><td>Task</td><td>a triggered job</td><td>Put</td><td>TriggeredJobController</td></tr>
 * <tr><td>Task.desired</td><td>shutdown: the run finished</td><td>SetDesiredState</td><td>TriggeredJobController</td></tr>
 * <tr><td>Task.desired</td><td>remove: triggered job</td><td>SetDesiredState</td><td>TriggeredJobController</td></tr>
 * <tr><td>Service.jobHistory</td><td>always</td><td>Put</td><td>TriggeredJobController</td></tr>
 * <tr><td>Service</td><td>the update failed</td><td>Put</td><td>RollbackController</td></tr>
 * <tr><td>ServiceRevision</td><td>the update failed</td><td>Put</td><td>RollbackController</td></tr>
 * <tr><td>Service</td><td>the proxy</td><td>Put</td><td>ProxyController</td></tr>
 * <tr><td>ServiceRevision</td><td>the proxy</td><td>Put</td><td>ProxyController</td></tr>
 * <tr><td>Service.update</td><td>the update has not failed</td><td>ReportUpdate</td><td>RollingUpdateController</td></tr>
 * <tr><td>Service.update</td><td>on probation</td><td>ReportUpdate</td><td>ProbationController</td></tr>
 * <tr><td>Service.update</td><td>the update failed</td><td>ReportUpdate</td><td>RollbackController</td></tr>
 * <tr><td>Service.rebalance</td><td>always</td><td>ReportRebalance</td><td>RebalanceController</td></tr>
 * <tr><td>Service.endpoint</td><td>always</td><td>AllocateService</td><td>AllocationController</td></tr>
 * <tr><td>Service.waitingOn</td><td>always</td><td>SetWaitReason</td><td>RollingUpdateController</td></tr>
 * <tr><td>Service.waitingOn</td><td>job</td><td>SetWaitReason</td><td>JobController</td></tr>
 * <tr><td>Task.waitingOn</td><td>new</td><td>SetWaitReason</td><td>AllocationController</td></tr>
 * <tr><td>Task.waitingOn</td><td>unassigned</td><td>SetWaitReason</td><td>SchedulerController</td></tr>
 * <tr><td>Task.waitingOn</td><td>being evicted</td><td>SetWaitReason</td><td>Eviction</td></tr>
 * <tr><td>Task.waitingOn</td><td>assigned</td><td>SetWaitReason</td><td>RestartController</td></tr>
 * <tr><td>Volume</td><td>a running task uses it</td><td>Put</td><td>VolumeAdoptionController</td></tr>
 * <tr><td>Volume</td><td>a node has created a slot volume</td><td>Put</td><td>SlotVolumeController</td></tr>
 * <tr><td>Volume</td><td>its slot's task goes to another node</td><td>Put</td><td>SchedulerController</td></tr>
 * <tr><td>Volume</td><td>its host joined again</td><td>Put</td><td>VolumeTakeoverController</td></tr>
 * <tr><td>Volume</td><td>it fails over</td><td>Put</td><td>FailoverController</td></tr>
 * <tr><td>Volume.move</td><td>its node is drained</td><td>Put</td><td>SwitchoverController</td></tr>
 * <tr><td>Volume.moveFailure</td><td>its node is or was drained</td><td>Put</td><td>SwitchoverController</td></tr>
 * <tr><td>Volume.hold</td><td>no longer needed</td><td>Put</td><td>VolumeHoldController</td></tr>
 * <tr><td>Volume</td><td>garbage-collected</td><td>Delete</td><td>VolumeHoldController</td></tr>
 * <tr><td>Volume.waitingOn</td><td>always</td><td>SetWaitReason</td><td>StandbyHealthController</td></tr>
 * <tr><td>ScheduledBackup.history</td><td>always</td><td>Put</td><td>BackupController</td></tr>
 * <tr><td>Network</td><td>ingress network needed</td><td>Put</td><td>AllocationController</td></tr>
 * <tr><td>Network.status</td><td>unallocated</td><td>AllocateNetwork</td><td>AllocationController</td></tr>
 * <tr><td>Network.status</td><td>node set changed</td><td>AllocateLoadBalancers</td><td>AllocationController</td></tr>
 * <tr><td>Network.waitingOn</td><td>always</td><td>SetWaitReason</td><td>AllocationController</td></tr>
 * <tr><td>FloatingAddress.lastHolder</td><td>always</td><td>Put</td><td>FloatingAddressController</td></tr>
 * <tr><td>FloatingAddress.waitingOn</td><td>always</td><td>SetWaitReason</td><td>FloatingAddressController</td></tr>
 * <tr><td>Stack</td><td>a revision has an outcome</td><td>Put</td><td>StackRevisionController</td></tr>
 * <tr><td>Stack</td><td>expired</td><td>Put</td><td>StackExpiryController</td></tr>
 * <tr><td>Stack.expiry</td><td>the deadline was not observed</td><td>Put</td><td>StackExpiryController</td></tr>
 * <tr><td>Service</td><td>its stack expired</td><td>Put</td><td>StackExpiryController</td></tr>
 * <tr><td>Service</td><td>a one-off task was abandoned</td><td>Put</td><td>gc</td></tr>
 * <tr><td>VolumeCleanup</td><td>its stack expired</td><td>Put</td><td>StackExpiryController</td></tr>
 * <tr><td>VolumeCleanup.kept</td><td>always</td><td>Put</td><td>gc</td></tr>
 * <tr><td>VolumeCleanup</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * <tr><td>GitSource</td><td>an applied commit has an outcome</td><td>Put</td><td>GitSyncController</td></tr>
 * <tr><td>Certificate</td><td>garbage-collected</td><td>Delete</td><td>CertificateGcController</td></tr>
 * <tr><td>Task</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * <tr><td>Service</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * <tr><td>ServiceRevision</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * <tr><td>Stack</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * <tr><td>RemovedStack</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * <tr><td>Network</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * <tr><td>Secret</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * <tr><td>Config</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * <tr><td>Set</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * <tr><td>Set</td><td>always</td><td>Put</td><td>gc</td></tr>
 * <tr><td>Secret</td><td>version garbage-collected</td><td>Put</td><td>gc</td></tr>
 * <tr><td>Config</td><td>version garbage-collected</td><td>Put</td><td>gc</td></tr>
 * <tr><td>Blob</td><td>garbage-collected</td><td>Delete</td><td>gc</td></tr>
 * </table>
 *
 * <p>The store derives three values at commit. {@code AssignTask} also sets {@code
 * Task.namedResources}, and replaces {@code Task.addresses} with those that the slot has kept. A
 * commit that frees an address adds it to {@code Network.status.released}.
 */
@NullMarked
package dev.skep.controllers;

import org.jspecify.annotations.NullMarked;
