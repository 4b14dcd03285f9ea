package dev.skep.server.e2e;

import org.junit.platform.suite.api.SelectClasses;
import org.junit.platform.suite.api.Suite;

/**
 * Runs several test classes in one JVM so that they share a three-host cluster. {@link NetworksIT}
 * is last because it removes a host from the cluster.
 *
 * <p>Classes that cause many node failures use their own cluster instead. After three outages, a
 * node is considered to be flapping and receives no tasks for a while, which costs more time than
 * starting a cluster.
 */
@Suite(failIfNoTests = false) // A run that selects a tag can match none of these classes.
@SelectClasses({
  SwarmWorkflowsIT.class,
  VolumeMoveIT.class,
  VolumePruneIT.class,
  StandbyIT.class,
  VolumeBackupIT.class,
  VotingIT.class,
  CombinedFeaturesIT.class,
  RoutesIT.class,
  NetworksIT.class
})
class SharedClusterIT {}
