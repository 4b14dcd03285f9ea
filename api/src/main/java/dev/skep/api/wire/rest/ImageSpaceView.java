package dev.skep.api.wire.rest;

/**
 * The space that further images may use on a node.
 *
 * @param maxBytes the space until the disk is nearly full, for an image that is needed
 * @param spareBytes the part of it that can be used without approaching disk pressure
 */
public record ImageSpaceView(long maxBytes, long spareBytes) {
  /** Keeps the values in range, because they can come from a compromised worker. */
  public ImageSpaceView {
    maxBytes = Math.max(0, maxBytes);
    spareBytes = Math.clamp(spareBytes, 0, maxBytes);
  }
}
