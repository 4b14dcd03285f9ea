/**
 * The program behind {@code make test}, {@code make check} and {@code make e2e}. Maven compiles the
 * code, and the JUnit Platform executes the tests. This package only selects and schedules them,
 * because Maven tests a module only after the modules that it depends on.
 *
 * <p>The JDK's source launcher starts {@link dev.skep.runner.TestRunner} before anything is built.
 * Therefore, only {@link dev.skep.runner.WorkerMain} may use a library.
 */
package dev.skep.runner;
