package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.ImageUpdateSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.DataMount.Storage;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a service's image may change without a request. A new version can convert {@link
 * TaskData kept data}, and no rollback undoes that.
 */
public final class ImageConsent {
  private ImageConsent() {}

  /** Returns whether a service has kept data, and its file does not allow updates over it. */
  public static boolean isMissing(ClusterState state, Id service, ServiceSpec spec) {
    return !isGiven(spec) && TaskData.of(state, service, spec).isKept();
  }

  /**
   * Returns whether a spec's file sets {@code mode: update}. That mode has never been the default
   * with a pinned named volume, so it needs no {@link ImageUpdateSpec#overData} there.
   */
  public static boolean isGiven(ServiceSpec spec) {
    @Nullable ImageUpdateSpec settings = spec.imageUpdate();
    return settings != null
        && settings.mode() == ImageUpdateSpec.Mode.UPDATE
        && (settings.overData()
            || (VolumeUse.pinsVolumes(spec)
                && !TaskData.of(spec).kept(Storage.NAMED_VOLUME).isEmpty()));
  }

  /** Returns whether a spec follows its tag with the defaults for no data, but has kept data. */
  public static boolean overridesDefaults(ClusterState state, Id service, ServiceSpec spec) {
    return spec.imageUpdate() != null
        && spec.imageUpdate().mode() == ImageUpdateSpec.Mode.UPDATE
        && isMissing(state, service, spec);
  }
}
