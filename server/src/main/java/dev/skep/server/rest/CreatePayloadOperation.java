package dev.skep.server.rest;

import dev.skep.admission.Admission;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.payload.NewPayload;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.server.cluster.store.ClusterAccess;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Creates a single secret or config. Admission runs before the content is staged, so a rejected
 * request stores nothing.
 */
public record CreatePayloadOperation(ClusterAccess cluster, String actor, Kind kind) {
  /** Creates the secret or config. The returned stage fails if admission rejects the request. */
  public CompletionStage<ChangeReport> create(PayloadView.CreateRequest body) {
    Bytes content = content(body);
    PayloadVersion unstaged =
        new PayloadVersion(cluster.digest(content), new Id(0, 0), content.length());
    return cluster
        .store()
        .latest()
        .thenCompose(state -> {
          Admission.createPayload(
                  state, ChangeRequest.dryRunRequest(state, actor), toNewPayload(body, unstaged))
              .orThrow();
          return cluster.stage(actor, content);
        })
        .thenCompose(version ->
            new ChangeRequest(cluster, actor, "", "")
                .commit(
                    (state, request) ->
                        Admission.createPayload(state, request, toNewPayload(body, version)),
                    result -> List.of()));
  }

  private NewPayload toNewPayload(PayloadView.CreateRequest body, PayloadVersion version) {
    return new NewPayload(kind, body.name(), body.labels(), body.templateDriver(), version);
  }

  private static Bytes content(PayloadView.CreateRequest body) {
    try {
      return Bytes.of(Base64.getDecoder().decode(body.content()));
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid("the content of " + body.name() + " is not valid base64");
    }
  }
}
