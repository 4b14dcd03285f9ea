package dev.skep.server.cluster.store;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.api.store.CommitResult;

/**
 * The result of a successfully submitted request.
 *
 * @param admitted the admitted request, including the change made to each object
 * @param committed the commit; if the state already matched the request, an empty commit at the
 *     current revision
 */
public record SubmitResult(AdmittedRequest admitted, CommitResult committed) {}
