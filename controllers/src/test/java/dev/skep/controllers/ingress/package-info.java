/** Tests for the proxy service's controller. */
@NullMarked
package dev.skep.controllers.ingress;

import org.jspecify.annotations.NullMarked;
