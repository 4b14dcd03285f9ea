package dev.skep.agent.images;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.agent.SessionMessage.ImageFetchResult;
import dev.skep.api.wire.agent.SessionMessage.ImageFetchStatus;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ImageFetcherTest {
  private final ImageFetcher fetcher = new ImageFetcher(this::respondThatTheRequestWaits);

  private void respondThatTheRequestWaits() {
    fetcher.onStatus(new ImageFetchStatus("web", List.of("big")));
    fetcher.onStatus(new ImageFetchStatus("other", List.of()));
  }

  @Test
  void reportsTheTransfersThatDelayARequest() throws Exception {
    List<String> waitingFor = new ArrayList<>();

    fetcher.fetch(
        "web",
        owners -> {
          waitingFor.addAll(owners);
          fetcher.onResult(new ImageFetchResult("web", ""));
        });

    assertThat(waitingFor).containsExactly("big");
  }
}
