@NullMarked
package dev.skep.admission.notification;

import org.jspecify.annotations.NullMarked;
