package dev.skep.server.rest;

import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.api.wire.rest.JobView;
import dev.skep.server.ops.view.JobViews;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** API routes for the jobs that run on a schedule or on request. */
final class JobRoutes {
  private JobRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Read("/jobs", (state, context) -> JobViews.all(state, context.queryParam("stack"))),
        new Read("/jobs/{ref}", (state, context) -> JobViews.of(state, context.ref())),
        new Command(POST, "/jobs/{ref}/run", JobRoutes::run),
        new Command(POST, "/jobs/{ref}/cancel", JobRoutes::cancel),
        new Command(POST, "/jobs/{ref}/suspend", context -> setSuspended(context, true)),
        new Command(POST, "/jobs/{ref}/resume", context -> setSuspended(context, false)));
  }

  private static CompletionStage<JobView> run(RequestContext context) {
    String ref = context.ref();
    return context.ops().jobs().run(ref).thenApply(state -> JobViews.of(state, ref));
  }

  private static CompletionStage<JobView> setSuspended(RequestContext context, boolean suspended) {
    String ref = context.ref();
    return context
        .ops()
        .jobs()
        .setSuspended(ref, suspended)
        .thenApply(state -> JobViews.of(state, ref));
  }

  private static CompletionStage<JobView> cancel(RequestContext context) {
    String ref = context.ref();
    return context.ops().jobs().cancel(ref).thenApply(state -> JobViews.of(state, ref));
  }
}
