package dev.skep.cli.client;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;

/**
 * A manager on another host, with the TLS settings for connecting to it.
 *
 * @param address the address of the manager's API, as host:port
 * @param keys provides this node's certificate
 * @param trust trusts only the managers of this node's cluster
 */
public record RemoteManager(String address, KeyManagerFactory keys, TrustManager trust) {}
