package dev.skep.store.atomix.transport;

import java.security.GeneralSecurityException;
import javax.net.ssl.SSLContext;

/**
 * Provides the TLS context for peer connections. It is called for every new connection, so a
 * renewed certificate takes effect without a restart.
 */
@FunctionalInterface
public interface TlsContextProvider {
  /**
   * Returns a TLS context with this node's key and the cluster's trust anchor.
   *
   * @throws GeneralSecurityException if the key or the certificates cannot be read
   */
  SSLContext context() throws GeneralSecurityException;
}
