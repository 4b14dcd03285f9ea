package dev.skep.api.model;

/**
 * Identifies the local image that a service's tag referred to on the manager that deployed it. It
 * takes the place of a registry digest, so that rebuilding the image changes the service spec.
 *
 * @param image the image reference, as in the container spec
 * @param id the image ID, as {@code sha256:…}
 * @param exclusive whether Docker Hub's image of the same name, if any, is known to be unrelated,
 *     so that nodes must not pull it
 */
public record LocalBuild(String image, String id, boolean exclusive) {}
