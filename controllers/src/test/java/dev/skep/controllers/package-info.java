/**
 * Shared fixtures for the controller tests. Each test checks one rule: it builds a small state,
 * runs a controller, and inspects the resulting state. States are built only through transactions,
 * so a test cannot start from an impossible state.
 */
@NullMarked
package dev.skep.controllers;

import org.jspecify.annotations.NullMarked;
