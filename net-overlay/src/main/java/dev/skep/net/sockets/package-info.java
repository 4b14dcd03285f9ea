/**
 * Keeps listening sockets open while skepd restarts, so that DNS queries and connection attempts
 * wait in the kernel's queues instead of being rejected.
 *
 * <p>{@link dev.skep.net.sockets.ListeningSockets} opens the sockets and shares them with a {@link
 * dev.skep.net.sockets.SocketHolder}, a shell process that outlives skepd by one minute. The next
 * skepd process copies the sockets from the holder and replaces it. In between, another process can
 * {@linkplain dev.skep.net.sockets.ListeningSockets#borrow borrow} them to answer requests.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A holder never reads from its sockets, and no holder runs while there are no sockets.
 *   <li>A new holder is started before the old one is stopped.
 *   <li>A failure of the holder never prevents a socket from being bound or released.
 * </ul>
 */
@NullMarked
package dev.skep.net.sockets;

import org.jspecify.annotations.NullMarked;
