package dev.skep.admission.payload;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.Optional;

/**
 * Protects the passwords of backup repositories. Other credentials can be replaced freely, because
 * their issuer can create new ones.
 */
public final class BackupPasswords {
  private BackupPasswords() {}

  /** Requires force if a transaction discards the password with which a backup has saved data. */
  public static void warnIfLost(ClusterState state, TransactionBuilder tx) {
    for (ScheduledBackup after : tx.backupsAfter(state).toList()) {
      state
          .backup(after.id())
          .filter(before -> !before.lastSnapshots().isEmpty())
          .flatMap(before -> state.idByName(Kind.SECRET, passwordOf(before)))
          .flatMap(id -> state.payload(Kind.SECRET, id))
          .filter(secret -> !keeps(state, tx, secret))
          .ifPresent(secret ->
              tx.warn(
                  new AdmissionWarning(
                      ChangeRisk.DATA_LOSS,
                      "secret %s has the password of the snapshots of backup %s, which are lost if this change discards it; keep that secret, or make sure that the new password opens the repository, for example with 'restic key add'"
                          .formatted(secret.meta().name(), after.meta().name()),
                      true)));
    }
  }

  private static String passwordOf(ScheduledBackup backup) {
    return backup.spec().repository().secrets().getOrDefault("password", "");
  }

  /** Returns whether a secret has the same content after the transaction. */
  private static boolean keeps(ClusterState state, TransactionBuilder tx, Payload before) {
    Optional<Resource> after =
        tx.find(state, Kind.SECRET, before.meta().name()).filter(it -> !tx.deletes(it));
    return after.orElse(null) instanceof Payload secret
        && secret.versions().getLast().digest().equals(before.versions().getLast().digest());
  }
}
