package dev.skep.agent.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.FakeDisk;
import dev.skep.agent.FaultyRuntime;
import dev.skep.agent.FaultyRuntime.Behavior;
import dev.skep.agent.files.PayloadStore;
import dev.skep.agent.runtime.Download;
import dev.skep.agent.runtime.SpareFiles;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.agent.timing.ExecutionContext;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests concurrent downloads onto a small disk. */
@Timeout(120)
class ImageDownloaderTest {
  private final FaultyRuntime runtime = new FaultyRuntime(_ -> Behavior.DEFAULT);
  private final FakeDisk disk = new FakeDisk(runtime);

  private ImageDownloader downloader() {
    DiskLimit limit = new DiskLimit(90);
    AgentScheduler scheduler =
        new AgentScheduler(new ExecutionContext(() -> Instant.EPOCH, (_, _) -> {}, Runnable::run));
    ReclaimRules rules = new ReclaimRules(List.of(), Map.of(), Map.of(), true);
    DiskReclaimer reclaimer =
        new DiskReclaimer(
            runtime,
            disk,
            SpareFiles.NONE,
            limit,
            scheduler,
            () -> rules,
            new PayloadStore(),
            () -> {});
    return new ImageDownloader(disk, Optional.empty(), limit, reclaimer, scheduler);
  }

  @Test
  void downloadThatIsCanceledBesideAnOversizedOneIsRetried() throws Exception {
    ImageDownloader downloader = downloader();
    CountDownLatch started = new CountDownLatch(1);
    CountDownLatch canceled = new CountDownLatch(1);
    AtomicInteger smallAttempts = new AtomicInteger();
    AtomicInteger largeAttempts = new AtomicInteger();
    Download small =
        () -> {
          if (smallAttempts.incrementAndGet() == 1) {
            try {
              started.countDown();
              new CountDownLatch(1).await();
            } finally {
              canceled.countDown();
            }
          }
        };
    Download large =
        () -> {
          largeAttempts.incrementAndGet();
          try {
            disk.partialBytes = 950;
            new CountDownLatch(1).await();
          } finally {
            canceled.await();
            disk.partialBytes = 0;
          }
        };
    FutureTask<Boolean> neighbor =
        new FutureTask<>(() -> {
          downloader.download("small:1", small);
          return true;
        });
    Thread.ofVirtual().start(neighbor);
    started.await();

    assertThatThrownBy(() -> downloader.download("large:1", large))
        .hasMessageContaining("large:1 does not fit");
    assertThat(neighbor.get()).isTrue();
    assertThat(smallAttempts).hasValue(2);

    largeAttempts.set(0);
    assertThatThrownBy(() -> downloader.download("large:1", large))
        .hasMessageContaining("large:1 does not fit");
    assertThat(largeAttempts).hasValue(0);
  }
}
