package dev.skep.api;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Generates a builder class for the annotated record, and a {@code With} interface that has a
 * {@code withX} method for each component {@code x}. Each method returns a copy of the record with
 * that component replaced.
 */
@RecordBuilder.Template(
    options =
        @RecordBuilder.Options(
            addClassRetainedGenerated = true,
            addFunctionalMethodsToWith = false,
            addStaticBuilder = false,
            enableGetters = false,
            inheritComponentAnnotations = false))
@Retention(RetentionPolicy.SOURCE)
@Target(ElementType.TYPE)
public @interface Withers {}
