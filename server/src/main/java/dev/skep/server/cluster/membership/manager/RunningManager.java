package dev.skep.server.cluster.membership.manager;

import dev.skep.api.store.Store;
import dev.skep.server.cluster.data.DataRendezvous;
import dev.skep.server.cluster.membership.BackgroundTasks;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.store.atomix.AtomixStore;
import dev.skep.store.atomix.ManagerAlarms;

/**
 * A running manager with an open store.
 *
 * @param atomix the Raft store
 * @param access provides read and write access to the cluster state
 * @param cipher encrypts and decrypts the secrets in the cluster state
 * @param startup the manager's startup progress
 * @param keyFiles applies the autolock setting to this manager's key files
 * @param dashboard applies the dashboard setting to this manager
 * @param tasks the background tasks, which run while this manager is the leader
 * @param rendezvous accepts the data connections of other nodes
 */
public record RunningManager(
    AtomixStore atomix,
    ClusterAccess access,
    EnvelopeCipher cipher,
    ManagerStartup startup,
    KeyFileUpdater keyFiles,
    DashboardUpdater dashboard,
    BackgroundTasks tasks,
    DataRendezvous rendezvous) {
  /** Returns the store, which provides the cluster state and the current leader. */
  public Store store() {
    return atomix;
  }

  /** Throws an exception unless the cluster state is loaded. See {@link Readiness#check}. */
  public void checkReady() {
    startup.readiness().check(alarms()::noQuorum);
  }

  /** Returns whether the cluster state is loaded. */
  public boolean isReady() {
    return startup.isReady();
  }

  /** Returns whether this manager is ready and is the leader. */
  public boolean isLeader() {
    return isReady() && atomix.leadership().view().isSelf();
  }

  /** Returns the manager alarms that are known to this manager. */
  public ManagerAlarms alarms() {
    return atomix.alarms();
  }
}
