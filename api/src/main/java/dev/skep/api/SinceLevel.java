package dev.skep.api;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a stored record component, record, or enum constant that was added after the first release.
 * The store rejects transactions that use it until the cluster has reached the feature level.
 *
 * <p>A component is unused while it is null, empty, or a primitive zero or false. Such values are
 * not serialized, so earlier releases can still read the record.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.RECORD_COMPONENT, ElementType.TYPE, ElementType.FIELD})
public @interface SinceLevel {
  /** Returns the feature level that introduced the element. */
  int value();
}
