/**
 * Admission rules for services: spec validation, reference resolution, and port conflicts between
 * services.
 */
@NullMarked
package dev.skep.admission.service;

import org.jspecify.annotations.NullMarked;
