/**
 * Simulates several hosts on one machine, for integration tests, the demo and benchmarks.
 *
 * <p>A {@link dev.skep.testbed.TestBed} is a process with its own mount, network and PID namespaces
 * that holds a bridge. Each {@link dev.skep.testbed.Host} is a nested process with its own
 * namespaces, a link to the bridge and, optionally, a Docker Engine.
 *
 * <p>All of a test bed's processes, mounts and links live in the namespaces of its init process, so
 * killing that process removes them. The one link in the outer network namespace is removed
 * together with its peer. All other state, such as engine data and process records, is stored in
 * the test bed's directory, so any process can {@linkplain dev.skep.testbed.TestBed#attach attach}
 * to it.
 *
 * <p>Hosts see this machine's file system. On a host that runs {@linkplain dev.skep.testbed.Engines
 * a different Docker Engine}, that engine's binaries and libraries are overlaid on /usr as if they
 * had been upgraded, so all paths stay the same.
 *
 * <p>All hosts share this machine's kernel. A {@link dev.skep.testbed.GuestHost} is a virtual
 * machine with Debian's kernel on the same network. A {@link dev.skep.testbed.QemuGuest} boots
 * faster, but only runs one Java program.
 *
 * <p>A test bed requires Linux, root privileges and a few Debian packages (see {@link
 * dev.skep.testbed.process.Prerequisites}).
 */
@NullMarked
package dev.skep.testbed;

import org.jspecify.annotations.NullMarked;
