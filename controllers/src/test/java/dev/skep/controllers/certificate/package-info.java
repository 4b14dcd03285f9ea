/** Tests the decisions about certificates. */
@NullMarked
package dev.skep.controllers.certificate;

import org.jspecify.annotations.NullMarked;
