package dev.skep.net.nftables;

/**
 * Thrown when nftables rules cannot be read or changed. The message includes nft's error output.
 */
public final class NftablesException extends RuntimeException {
  /** Creates an exception with a human-readable description of the failure. */
  public NftablesException(String message) {
    super(message);
  }
}
