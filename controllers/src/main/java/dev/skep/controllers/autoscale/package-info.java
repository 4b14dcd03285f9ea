/**
 * Decides the number of replicas of autoscaled services. {@link
 * dev.skep.controllers.autoscale.AutoscalePlanner} is a pure function of the cluster state, the
 * measured load and its previous decision. The leader measures the load and submits the result to
 * admission. Measurements and stabilization windows are never stored in the Raft log.
 */
@NullMarked
package dev.skep.controllers.autoscale;

import org.jspecify.annotations.NullMarked;
