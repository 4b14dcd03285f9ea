package dev.skep.agent.files;

import static dev.skep.agent.Tasks.file;
import static dev.skep.agent.Tasks.payload;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.api.Bytes;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import java.util.List;
import org.junit.jupiter.api.Test;

class PayloadStoreTest {
  private static final int MIB = 1 << 20;
  private static final AssignedTask TASK =
      Tasks.task(
          1,
          container ->
              container
                  .secrets(List.of(file("db", "db", "0", "0", 0444)))
                  .configs(List.of(file("app", "/app", "0", "0", 0444))));

  private final PayloadStore store = new PayloadStore();

  @Test
  void listsMissingSecretsAndConfigs() {
    assertThat(store.describeMissing(TASK)).isEqualTo("secret db, config app");

    store.add(List.of(payload("db", "x")));
    assertThat(store.describeMissing(TASK)).isEqualTo("config app");

    store.add(List.of(payload("app", "y")));
    assertThat(store.describeMissing(TASK)).isEmpty();
    assertThat(store.payloadsFor(TASK))
        .containsOnlyKeys("digest-db", "digest-app")
        .containsEntry("digest-db", Bytes.utf8("x"));
  }

  @Test
  void taskWaitsForRegistryCredentials() {
    AssignedTask task =
        Tasks.task(1).withLogins(List.of(new AssignedTask.Login("digest-ann", "a login")));
    assertThat(store.describeMissing(task))
        .isEqualTo("registry credentials for " + task.spec().container().image());

    store.add(List.of(payload("ann", "x")));
    store.prune(List.of(task));

    assertThat(store.describeMissing(task)).isEmpty();
    assertThat(store.credentialsFor(task))
        .containsExactly(new RegistryCredentials(Bytes.utf8("x"), "a login"));
    assertThat(store.payloadsFor(task))
        .as("credentials are not mounted into the container")
        .isEmpty();
    assertThat(store.credentialsFor(Tasks.task(2))).isEmpty();
  }

  @Test
  void unresolvedReferenceIsNotReportedAsMissing() {
    FileReference unresolved = new FileReference("db", null, "", "db", "0", "0", 0444, "");

    assertThat(
            store.describeMissing(
                Tasks.task(1, container -> container.secrets(List.of(unresolved)))))
        .isEmpty();
  }

  @Test
  void retainsUnreferencedPayloadsBelowSizeLimit() {
    store.add(List.of(payload("db", "x"), payload("app", "y")));

    store.prune(List.of());

    assertThat(store.describeMissing(TASK)).isEmpty();
  }

  @Test
  void evictsOldestUnreferencedPayloadsAboveSizeLimit() {
    store.add(List.of(payload("db", "x"), payload("app", "y")));
    for (int number = 0; number < 40; number++) {
      store.add(List.of(new Payload("digest-" + number, Bytes.of(new byte[MIB]))));
      store.prune(List.of(TASK));
    }
    FileReference oldest = file("0", "a", "0", "0", 0444);
    FileReference newest = file("39", "b", "0", "0", 0444);

    assertThat(store.describeMissing(TASK)).isEmpty();
    assertThat(
            store.describeMissing(
                Tasks.task(2, container -> container.secrets(List.of(oldest, newest)))))
        .isEqualTo("secret 0");
  }
}
