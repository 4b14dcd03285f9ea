/**
 * Manages nftables rules (nft(8)). {@link dev.skep.net.nftables.Nftables} runs commands through the
 * host's {@code nft} program. Its library can abort, so it must never be loaded into the daemon.
 *
 * <p>{@link dev.skep.net.nftables.Table} is the desired state of a table, {@link
 * dev.skep.net.nftables.KernelTable} is its actual state, and {@link
 * dev.skep.net.nftables.TableEdit} is the transaction that reconciles the two. Each rule has a
 * comment with a hash of its text, so rules can be compared regardless of how the installed nft
 * version prints them. Updates are atomic: packets see either the old table or the new one.
 *
 * <p>nft is licensed under the GPL, and is never distributed with skep.
 */
@NullMarked
package dev.skep.net.nftables;

import org.jspecify.annotations.NullMarked;
