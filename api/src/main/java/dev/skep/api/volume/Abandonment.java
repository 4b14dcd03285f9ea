package dev.skep.api.volume;

/**
 * A volume whose data a change takes from a service.
 *
 * @param volume the name of the volume
 * @param message describes the change, how to keep the data, and where the data remains
 */
public record Abandonment(String volume, String message) {}
