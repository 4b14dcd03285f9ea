package dev.skep.cli.command.install;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.StoredImageView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.AbandonVolumeOption;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.manifest.ProblemFormatter;
import dev.skep.cli.command.manifest.WaitOptions;
import dev.skep.cli.progress.DrainCheck;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code skep node rm}. The node is deleted last, so that a command that was interrupted
 * can be repeated.
 */
@Command(name = "rm", aliases = "remove", description = "Remove one or more nodes from the cluster")
public final class NodeRemoveCommand extends ClientCommand {
  @Option(
      names = {"-f", "--force"},
      description =
          "Remove the node even if it is not down, or if tasks or pushed images depend on it")
  private boolean force;

  @Mixin private AbandonVolumeOption abandon = new AbandonVolumeOption();

  @Option(
      names = "--drain",
      description = "First move the node's tasks to other nodes, and demote it if it is a manager")
  private boolean drain;

  @Option(
      names = "--uninstall",
      description = "With --drain, also remove skep and its data from the host over SSH")
  private boolean uninstall;

  @Option(
      names = "--ssh",
      paramLabel = "HOST",
      description =
          "SSH address for --uninstall, as [USER@]HOST[:PORT] (default: from the context)")
  private @Nullable String ssh;

  @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

  @Mixin private WaitOptions waitOptions = new WaitOptions();

  @Parameters(paramLabel = "NODE", arity = "1..*", description = "Node name or ID")
  private List<String> nodes = new ArrayList<>();

  private final NodeInventory inventory = new NodeInventory(this);

  @Override
  public Integer call() {
    if (uninstall && !drain) {
      throw CliException.usage("--uninstall requires --drain");
    }
    if (ssh != null && (!uninstall || nodes.size() > 1)) {
      throw CliException.usage("--ssh requires --uninstall and a single node");
    }
    if (!drain) {
      return forEachArgument(
          nodes,
          node -> {
            remove(node);
            println(node);
          });
    }
    // Resolve all names first, so that a typo changes nothing.
    for (String id : nodes.stream().map(name -> get(name).id()).distinct().toList()) {
      retire(get(id));
    }
    if (inventory.nodes().stream().filter(UpgradeRules::isManager).count() == 2) {
      invocation()
          .printNotice(
              "warning: with two managers, the failure of either one breaks the quorum; promote or add a third");
    }
    return ok();
  }

  /**
   * Deletes a node and its saved SSH address. Otherwise, the removed host would be trusted as the
   * next node with that name.
   */
  private void remove(String reference) {
    if (inventory.context().filter(context -> !context.nodes().isEmpty()).isEmpty()) {
      delete(reference, force);
      return;
    }
    NodeView node = get(reference);
    boolean rejoined =
        inventory.nodes().stream()
            .filter(other -> !other.id().equals(node.id()))
            .anyMatch(other ->
                other.hostname().equals(node.hostname()) && other.address().equals(node.address()));
    delete(node.id(), force);
    if (!rejoined) {
      inventory.update(context -> context.withoutNode(node.hostname()));
    }
  }

  private void retire(NodeView node) {
    List<DaemonHost.Ssh> address =
        uninstall
            ? List.of(ssh == null ? inventory.sshAddress(node) : RemoteHost.parse(ssh))
            : List.of();
    try (RemoteHosts hosts = new RemoteHosts(address, invocation())) {
      check(node, hosts);
      drain(node);
      ProvisioningSteps steps = new ProvisioningSteps(invocation(), waitOptions.waiter(this));
      // A demoted node reconnects, and its images are not listed until it has.
      List<String> images = force ? List.of() : neededImagesOn(node);
      if (node.manager() != null) {
        println(node.hostname() + ": demoting to a worker");
        steps.retry(() -> patch(node, "worker", ""));
        steps.await(
            Duration.ZERO,
            () ->
                Optional.ofNullable(get(node.id()).manager())
                    .map(_ -> node.hostname() + " is still a member of the Raft cluster"));
      }
      if (!images.isEmpty()) {
        steps.await(
            "The node was not removed. Free disk space on another node and repeat the command, or add --force to lose the image.",
            Duration.ZERO,
            () -> findOnlyCopy(node, images));
      }
      hosts.inParallel(host -> {
        host.report("uninstalling skep");
        host.run("purge");
      });
      hosts.problems().requireNone("the node is drained, but skep was not uninstalled");
      steps.retry(() -> {
        if (inventory.nodes().stream().anyMatch(other -> other.id().equals(node.id()))) {
          delete(node.id(), true);
        }
      });
      inventory.update(context -> context.withoutNode(node.hostname()));
      println(node.hostname() + ": removed");
    }
  }

  private List<StoredImageView> storedImages() {
    return daemon().withLongTimeout().list("/images", StoredImageView.class);
  }

  private List<String> neededImagesOn(NodeView node) {
    return storedImages().stream()
        .filter(image -> !image.usedBy().isEmpty() && image.nodes().contains(node.hostname()))
        .map(StoredImageView::name)
        .toList();
  }

  /**
   * Describes one of a node's images that no remaining node stores. The leader copies such an
   * image. The node is a drained worker by now, and those do not count, so two concurrent removals
   * cannot rely on each other's copy.
   */
  private Optional<String> findOnlyCopy(NodeView node, List<String> images) {
    List<StoredImageView> stored = storedImages();
    List<String> remaining =
        inventory.nodes().stream()
            .filter(it -> !it.id().equals(node.id()))
            .filter(it -> !(it.role().equals("worker") && it.availability().equals("drain")))
            .map(NodeView::hostname)
            .toList();
    List<String> safe =
        stored.stream()
            .filter(
                it -> it.usedBy().isEmpty() || it.nodes().stream().anyMatch(remaining::contains))
            .map(StoredImageView::name)
            .toList();
    return images.stream()
        .filter(image -> !safe.contains(image))
        .map(image ->
            "only drained workers, such as %s, store image %s".formatted(node.hostname(), image))
        .findFirst();
  }

  private void check(NodeView node, RemoteHosts hosts) {
    HostProblems problems = hosts.problems();
    hosts.inParallel(host ->
        host.run("check_package")
            .lines()
            .forEach(problem -> problems.add(node.hostname(), problem)));
    if (uninstall && hosts.all().stream().noneMatch(host -> host.facts().isHostOf(node))) {
      problems.add(
          node.hostname(),
          "the node's host was not found at the SSH address; specify it with --ssh, or omit --uninstall");
    }
    problems.attempt(
        node.hostname(),
        () -> {
          patch(node, "worker", "?dryRun=true");
          if (node.self() && daemon().hosts().size() == 1) {
            throw CliException.failed(
                "this command is connected to the node; connect to another manager with -H");
          }
        });
    NodeView.Detail detail = detail(node.id());
    if (!abandon.volumes().containsAll(detail.removalVolumes())) {
      detail.removalBlockers().forEach(blocker -> problems.add(node.hostname(), blocker));
      problems.add(
          node.hostname(),
          "To remove the node anyway, use --abandon-volume "
              + String.join(" --abandon-volume ", detail.removalVolumes())
              + ".");
    }
    problems.requireChecksPassed();
  }

  private void drain(NodeView node) {
    println(node.hostname() + ": draining");
    DrainCheck check = DrainCheck.beforeDrain(clusterClient(), node.id(), this::println);
    printWarnings(patch(node, node.role(), ""));
    waitOptions.waiter(this).restartTimeout();
    waitOptions.awaitDrain(this, check, node.hostname());
    if (!force && !check.warnings().isEmpty()) {
      throw new CliException(
          ExitCode.NOT_CONVERGED,
          ("node %1$s was not removed, because %2$s; run"
                  + " 'skep node update --availability active %1$s', or add --force to remove it anyway")
              .formatted(
                  node.hostname(),
                  check.strandedAddress().orElse("some of its tasks cannot run elsewhere")));
    }
  }

  private NodeView get(String reference) {
    return detail(reference).node();
  }

  private NodeView.Detail detail(String reference) {
    return daemon().get(path(reference) + "?fresh=true", NodeView.Detail.class);
  }

  private Tree patch(NodeView node, String role, String query) {
    return daemon()
        .patch(
            ignoreBudget.addTo(ForceOption.addTo(path(node.id()) + query, force)),
            new NodeView.Patch(role, "drain", Map.of(), List.of()));
  }

  private void delete(String reference, boolean evenIfUp) {
    printWarnings(
        daemon()
            .delete(
                ignoreBudget.addTo(abandon.addTo(ForceOption.addTo(path(reference), evenIfUp)))));
  }

  private void printWarnings(Tree response) {
    ProblemFormatter.printWarnings(
        RecordMapper.read(response, ChangeReport.class), invocation().err());
  }

  private static String path(String reference) {
    return "/nodes/" + DaemonClient.encode(reference);
  }
}
