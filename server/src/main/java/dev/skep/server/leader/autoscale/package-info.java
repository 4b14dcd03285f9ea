/**
 * Runs the autoscaler on the leader. The task measures the load, passes it to {@link
 * dev.skep.controllers.autoscale.AutoscalePlanner}, and submits the decisions to admission.
 */
@NullMarked
package dev.skep.server.leader.autoscale;

import org.jspecify.annotations.NullMarked;
