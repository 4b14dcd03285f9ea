package dev.skep.api.store;

/** Enforces the limit on a transaction's encoded size. Every store performs this check first. */
public final class TransactionSize {
  private TransactionSize() {}

  /**
   * Checks the size of an encoded Raft log entry.
   *
   * @throws StoreException.Rejected if the entry is larger than {@link Store#MAX_TRANSACTION_BYTES}
   */
  public static void check(byte[] encoded) {
    if (encoded.length > Store.MAX_TRANSACTION_BYTES) {
      throw new StoreException.Rejected(
          "the transaction size of "
              + encoded.length
              + " bytes exceeds the limit of "
              + Store.MAX_TRANSACTION_BYTES
              + "; apply fewer or smaller objects at a time");
    }
  }
}
