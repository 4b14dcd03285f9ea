package dev.skep.cli.client;

import dev.skep.api.crypto.NativeCryptography;
import java.security.GeneralSecurityException;
import java.security.Security;

/**
 * Loads {@link NativeCryptography} for the commands that need it. The launcher of the Linux release
 * enables it by setting {@code skep.cryptography} to {@code lazy}, or to {@code eager} if it
 * expects an HTTPS connection. The portable CLI does not include the library.
 */
public final class ClientCryptography {
  private static final String MODE = System.getProperty("skep.cryptography", "");

  private static boolean attempted;

  private ClientCryptography() {}

  /** Starts to load the library in the background, if the launcher requests it. */
  public static void preload() {
    if (MODE.equals("eager")) {
      Thread.ofPlatform().daemon().name("skep-cryptography").start(ClientCryptography::load);
    }
  }

  /** Returns when the library is the preferred provider, or is known to be unavailable. */
  public static synchronized void load() {
    if (attempted || MODE.isEmpty()) {
      return;
    }
    attempted = true;
    // Inserting a provider loads all others. Only the first five, those of java.base, are needed.
    Security.setProperty("security.provider.6", "");
    try {
      Security.insertProviderAt(new NativeCryptography(), 1);
    } catch (GeneralSecurityException | LinkageError | RuntimeException e) {
      System.err.println(
          "warning: native cryptography is unavailable, so this command is slower: %s; reinstall skep"
              .formatted(e));
    }
  }
}
