/**
 * A deterministic, single-threaded simulation of a cluster of managers whose disks lose data,
 * corrupt data and fill up. Each run is derived from one seed.
 *
 * <p>Raft, the network and the disks are simplified models. Production code decides how a manager
 * recovers from the state of its disk, which candidates it votes for, whether it may become the
 * leader, and how a manager without files is readmitted: see {@link
 * dev.skep.store.atomix.log.HardState}, {@link dev.skep.store.atomix.log.RecoveredState} and {@link
 * dev.skep.store.atomix.log.Readmission}. A {@link dev.skep.store.atomix.simulation.PlantedBug}
 * replaces one of these decisions, and the simulation must detect it.
 *
 * <p>One fault is not simulated because no manager could detect it. After a power loss, a manager
 * may have no record of the entries that it acknowledged in the last few seconds. If the disk also
 * loses exactly those entries, or reverts all files to an older state together, no evidence of the
 * loss remains.
 */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix.simulation;
