/**
 * Binary and JSON encodings of the model. Raft log entries and snapshots are decoded strictly: an
 * unknown field or type means that a different build wrote the data, and ignoring it would make
 * replicas diverge. Session messages and API bodies are decoded leniently so that nodes on adjacent
 * versions can communicate.
 */
@NullMarked
package dev.skep.api.wire.codec;

import org.jspecify.annotations.NullMarked;
