package dev.skep.admission.service;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Config;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** Limits the size and the number of the routes' maintenance pages. */
final class MaintenancePages {
  /** Maximum number of different pages in a stack, so that it cannot use up the cluster's limit. */
  private static final int MAX_PER_STACK = 16;

  private MaintenancePages() {}

  /** Rejects a transaction that gives a route a page that the proxy would not serve. */
  static void check(ClusterState state, TransactionBuilder tx) {
    List<ServiceSpec> written =
        tx.written(ServiceRevision.class)
            .map(ServiceRevision::spec)
            .filter(spec -> spec.pages().findAny().isPresent())
            .toList();
    if (written.isEmpty()) {
      return;
    }
    Collection<ServiceSpec> all = tx.servicesAfter(state).values();
    checkCount("the cluster", all.stream(), Route.MAX_PAGES_PER_CLUSTER);
    for (ServiceSpec spec : written) {
      String stack = Stack.nameIn(spec.labels());
      checkCount(
          "stack " + stack,
          all.stream().filter(other -> Stack.nameIn(other.labels()).equals(stack)),
          MAX_PER_STACK);
      spec.pages().forEach(page -> checkSize(state, tx, spec, page));
    }
  }

  private static void checkSize(
      ClusterState state, TransactionBuilder tx, ServiceSpec spec, FileReference page) {
    long size =
        tx.find(state, Kind.CONFIG, page.name())
            .map(Config.class::cast)
            .flatMap(config -> config.version(page.digest()))
            .map(PayloadVersion::sizeBytes)
            .orElse(0L);
    if (size > Route.MAX_PAGE_BYTES) {
      throw Rejection.invalid(
          "config %s has %s bytes, but the maintenance page of service %s can have at most %s; serve its images from another host"
              .formatted(page.name(), size, spec.name(), Route.MAX_PAGE_BYTES));
    }
  }

  private static void checkCount(String owner, Stream<ServiceSpec> services, int limit) {
    long count = services.flatMap(ServiceSpec::pages).map(FileReference::digest).distinct().count();
    if (count > limit) {
      throw Rejection.failedPrecondition(
          "%s would have %s maintenance pages, but the limit is %s; use one config for several routes"
              .formatted(owner, count, limit));
    }
  }
}
