package dev.skep.controllers.gc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.RemovedStackBuilder;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.controllers.ClusterFixture;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RemovedStackGcControllerTest {
  private static final RemovedStackGcController GC = new RemovedStackGcController();
  private static final RemovedStackGcController.Scope ALL =
      RemovedStackGcController.Scope.REMOVED_STACKS;

  private final ClusterFixture cluster = ClusterFixture.nodes("a");

  private static RemovedStack copy(String name, long sizeBytes) {
    return RemovedStackBuilder.builder()
        .meta(Metadata.of(Samples.id(name), name, Map.of()))
        .services(List.of(Samples.spec(name + "_web", 1)))
        .sizeBytes(sizeBytes)
        .build();
  }

  private List<String> collect() {
    cluster.reconcile(GC, ALL).reconcile(new BlobGcController(), BlobGcController.Scope.BLOBS);
    return cluster.state().resources(Kind.REMOVED_STACK).map(it -> it.meta().name()).toList();
  }

  @Test
  void copyAndItsSecretsAreKeptForAWeek() {
    Id blob = Samples.id("blob");
    RemovedStack.Content key =
        new RemovedStack.Content("key", Map.of(), new PayloadVersion("d", blob, 1));
    cluster.put(new Blob(Metadata.of(blob, "", Map.of()), Samples.encrypted("secret")));
    cluster.put(copy("shop", 1).withSecrets(List.of(key)));

    cluster.advanceTime(Duration.ofDays(7).minusSeconds(1));
    assertThat(collect()).containsExactly("shop");
    assertThat(cluster.state().count(Kind.BLOB)).isOne();
    assertThat(cluster.plan(GC, ALL).requeueAt()).contains(cluster.now().plusSeconds(1));

    cluster.advanceTime(Duration.ofSeconds(1));
    assertThat(collect()).isEmpty();
    assertThat(cluster.state().count(Kind.BLOB)).isZero();
    assertThat(cluster.events())
        .containsExactly("StackPurged shop: can no longer be restored: the retention period ended");
  }

  @Test
  void copyOfStackThatStillHasServicesIsDeletedAfterTheRemovalTimeout() {
    cluster.service("shop_db", 1, SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, "shop")));
    cluster.put(copy("shop", 1));
    assertThat(collect()).containsExactly("shop");

    cluster.advanceTime(RemovedStackGcController.REMOVAL_TIMEOUT);
    assertThat(collect()).isEmpty();
  }

  @Test
  void oldestCopiesAreDeletedWhenTheSizeLimitIsExceeded() {
    long half = RemovedStackGcController.MAX_BYTES / 2;
    cluster.put(copy("first", half)).put(copy("second", half)).put(copy("third", half));

    assertThat(collect()).containsExactlyInAnyOrder("second", "third");
  }

  @Test
  void removalsOfOneUserDoNotDisplaceTheCopyOfAnother() {
    long half = RemovedStackGcController.MAX_BYTES / 2;
    cluster.put(copy("other", 1).withRemovedBy("alice"));
    cluster.put(copy("first", half)).put(copy("second", half));

    assertThat(collect()).containsExactlyInAnyOrder("other", "second");
  }

  @Test
  void oldestCopyIsDeletedWhenTheCountLimitIsExceeded() {
    cluster.put(copy("oldest", 1));
    cluster.apply(
        IntStream.range(0, RemovedStackGcController.MAX_COUNT)
            .mapToObj(i -> new Mutation.Put(copy("stack" + i, 1)))
            .toArray(Mutation[]::new));

    assertThat(collect()).hasSize(RemovedStackGcController.MAX_COUNT).doesNotContain("oldest");
  }
}
