package dev.skep.controllers.runtime;

import dev.skep.controllers.Controller;
import dev.skep.controllers.backup.BackupController;
import dev.skep.controllers.backup.VolumeHoldController;
import dev.skep.controllers.certificate.CertificateGcController;
import dev.skep.controllers.gc.ApplySetGcController;
import dev.skep.controllers.gc.BlobGcController;
import dev.skep.controllers.gc.OneOffGcController;
import dev.skep.controllers.gc.PayloadVersionGcController;
import dev.skep.controllers.gc.PruneController;
import dev.skep.controllers.gc.RemovedStackGcController;
import dev.skep.controllers.gc.ServiceGcController;
import dev.skep.controllers.gc.StackGcController;
import dev.skep.controllers.gc.TaskGcController;
import dev.skep.controllers.gc.VolumeCleanupGcController;
import dev.skep.controllers.gitsync.GitSyncController;
import dev.skep.controllers.ingress.FloatingAddressController;
import dev.skep.controllers.ingress.ProxyController;
import dev.skep.controllers.network.AllocationController;
import dev.skep.controllers.nodeavailability.NodeAvailabilityController;
import dev.skep.controllers.nodeavailability.OrphanedTaskController;
import dev.skep.controllers.rollback.ProbationController;
import dev.skep.controllers.rollback.RollbackController;
import dev.skep.controllers.rollingupdate.RollingUpdateController;
import dev.skep.controllers.service.GlobalServiceController;
import dev.skep.controllers.service.JobController;
import dev.skep.controllers.service.ReplicatedServiceController;
import dev.skep.controllers.service.TriggeredJobController;
import dev.skep.controllers.stack.StackExpiryController;
import dev.skep.controllers.stack.StackRevisionController;
import dev.skep.controllers.task.EvictionController;
import dev.skep.controllers.task.FailoverController;
import dev.skep.controllers.task.RebalanceController;
import dev.skep.controllers.task.RestartController;
import dev.skep.controllers.task.SchedulerController;
import dev.skep.controllers.task.SlotVolumeController;
import dev.skep.controllers.task.StartDeadlineController;
import dev.skep.controllers.task.VolumeAdoptionController;
import dev.skep.controllers.task.VolumeTakeoverController;
import dev.skep.controllers.volume.StandbyHealthController;
import dev.skep.controllers.volume.SwitchoverController;
import java.util.List;

/** Provides the controllers that a manager runs. */
public final class StandardControllers {
  private StandardControllers() {}

  /** Returns all controllers. They are stateless and can be shared. */
  public static List<Controller<?, ?>> all() {
    return all(StartDeadlineController.Timeouts.defaults());
  }

  /** Returns all controllers, with custom deadlines for task startup. */
  public static List<Controller<?, ?>> all(StartDeadlineController.Timeouts timeouts) {
    return List.of(
        new NodeAvailabilityController(),
        new OrphanedTaskController(),
        new RestartController(),
        new ReplicatedServiceController(),
        new GlobalServiceController(),
        new JobController(),
        new TriggeredJobController(),
        new RollingUpdateController(),
        new RollbackController(),
        new ProbationController(),
        new StackRevisionController(),
        new StackExpiryController(),
        new GitSyncController(),
        new ProxyController(),
        new FloatingAddressController(),
        new AllocationController(),
        new SchedulerController(),
        new EvictionController(),
        new StartDeadlineController(timeouts),
        new RebalanceController(timeouts),
        new VolumeAdoptionController(),
        new SlotVolumeController(),
        new VolumeTakeoverController(),
        new FailoverController(),
        new StandbyHealthController(),
        new SwitchoverController(),
        new BackupController(),
        new VolumeHoldController(),
        new OneOffGcController(),
        new TaskGcController(),
        new ServiceGcController(),
        new StackGcController(),
        new RemovedStackGcController(),
        new VolumeCleanupGcController(),
        new ApplySetGcController(),
        new PruneController(),
        new PayloadVersionGcController(),
        new CertificateGcController(),
        new BlobGcController());
  }
}
