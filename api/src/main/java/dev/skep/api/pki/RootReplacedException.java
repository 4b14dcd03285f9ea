package dev.skep.api.pki;

import java.security.cert.CertificateException;

/** Thrown during a handshake if a root rotation was finished without this node. */
public final class RootReplacedException extends CertificateException {
  private static final long serialVersionUID = 1L;

  public RootReplacedException() {
    super("the cluster has replaced the root CA that issued this node's certificate");
  }

  /** Returns whether this exception is among the causes of a failure. */
  public static boolean caused(Throwable failure) {
    for (Throwable error = failure; error != null; error = error.getCause()) {
      if (error instanceof RootReplacedException) {
        return true;
      }
    }
    return false;
  }
}
