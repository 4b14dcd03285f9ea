/**
 * Admission rules for networks: their settings, their subnets, and whether they have enough IP
 * addresses for the desired services.
 */
@NullMarked
package dev.skep.admission.network;

import org.jspecify.annotations.NullMarked;
