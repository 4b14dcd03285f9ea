/** Tests for the service controllers. */
@NullMarked
package dev.skep.controllers.service;

import org.jspecify.annotations.NullMarked;
