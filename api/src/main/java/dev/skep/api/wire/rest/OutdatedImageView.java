package dev.skep.api.wire.rest;

/**
 * A service whose image tag has moved, or could not be checked.
 *
 * @param service the service's name
 * @param stack the service's stack, or empty
 * @param tag the image reference without a digest
 * @param current the digest that the service has, or empty if it has none
 * @param latest the digest of the tag, or empty if the check has failed
 * @param follows {@code update} or {@code notify} if the service follows its tag, otherwise empty
 * @param status why a service that follows its tag has not taken the digest, or why the check
 *     failed
 * @param command the command that takes the digest, or empty if the check has failed or a
 *     dependency has not rolled the digest out
 */
public record OutdatedImageView(
    String service,
    String stack,
    String tag,
    String current,
    String latest,
    String follows,
    String status,
    String command) {}
