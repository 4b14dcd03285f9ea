package dev.skep.cli.command.image;

import java.util.List;
import java.util.Optional;

/**
 * An image in the local engine, as {@code docker image inspect} describes it.
 *
 * @param name the name or ID that the user gave
 * @param id the local image ID, which stays valid if a tag moves
 * @param architecture the CPU architecture, such as {@code amd64}
 * @param bytes the size that the engine reports
 * @param layers the diff IDs of the layers, from the lowest to the highest
 * @param classic whether the ID is known to be the digest of the configuration, which is true only
 *     in the classic image store
 * @param root the digest that determines the content. In the containerd store, it belongs to the
 *     manifest for the architecture, or to the index if the engine does not report the manifest
 * @param source the input for BuildKit, or empty if a build cannot reproduce the image
 */
record LocalImage(
    String name,
    String id,
    String architecture,
    long bytes,
    List<String> layers,
    boolean classic,
    String root,
    Optional<BuildSource> source) {
  /**
   * The parameters of a build that has an existing image as its result.
   *
   * @param reference the argument of {@code FROM}, which includes the digest
   * @param platform the platform, such as {@code linux/arm/v7}
   * @param oci whether the manifest has OCI media types instead of Docker's
   */
  record BuildSource(String reference, String platform, boolean oci) {}
}
