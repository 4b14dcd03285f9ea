/**
 * DNS for overlay networks. A small DNS server (RFC 1035) receives the queries that are sent to
 * each network's gateway address. Docker's embedded resolver in each container forwards the queries
 * that it cannot answer to this server.
 *
 * <p>{@link dev.skep.net.dns.DnsRecords} resolves queries and has no side effects. {@link
 * dev.skep.net.dns.DnsServer} handles the sockets and forwards queries for external names to the
 * host's DNS servers.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A container can resolve names only on the networks that it is attached to.
 *   <li>Queries from containers that are only on internal networks are never forwarded.
 *   <li>Unknown names are forwarded; only an upstream server returns NXDOMAIN for them.
 *   <li>Forwarded queries and their responses are unchanged except for the message ID.
 *   <li>Pending queries and connections are limited, both in total and per client.
 * </ul>
 */
@NullMarked
package dev.skep.net.dns;

import org.jspecify.annotations.NullMarked;
