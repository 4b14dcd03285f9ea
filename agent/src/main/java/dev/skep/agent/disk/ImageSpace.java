package dev.skep.agent.disk;

import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.api.wire.rest.ImageSpaceView;

/** Applies the rules for image downloads to any disk that stores images. */
public final class ImageSpace {
  private ImageSpace() {}

  /**
   * Returns the space that further images may use.
   *
   * @param diskLimit the percentage at which disk pressure begins, or 0 to keep only the margin
   */
  public static ImageSpaceView of(DiskUsage disk, int diskLimit) {
    ImageSpaceView space = new DownloadPolicy(new DiskLimit(diskLimit)).space(disk);
    return diskLimit == 0 ? new ImageSpaceView(space.maxBytes(), space.maxBytes()) : space;
  }
}
