package dev.skep.admission.decision;

/**
 * A consequence of a request that the user might not expect.
 *
 * @param message a description of the consequence
 * @param requiresForce whether the native API rejects the request unless the user forces it
 */
public record AdmissionWarning(String message, boolean requiresForce) {}
