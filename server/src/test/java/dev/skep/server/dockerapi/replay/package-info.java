/**
 * Replays commands that were recorded against a real Docker Engine, and compares skep's behavior
 * with the recordings. A {@link dev.skep.server.dockerapi.replay.Capture} is one recorded command,
 * {@link dev.skep.server.dockerapi.replay.ReplaySetup} defines the setup steps between captures,
 * and {@link dev.skep.server.dockerapi.replay.CaptureComparator} defines which results must match.
 */
@NullMarked
package dev.skep.server.dockerapi.replay;

import org.jspecify.annotations.NullMarked;
