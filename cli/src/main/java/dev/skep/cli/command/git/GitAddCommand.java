package dev.skep.cli.command.git;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.StatusReporting;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.InputFiles;
import dev.skep.cli.command.base.KeyValues;
import dev.skep.cli.command.list.Listing;
import dev.skep.manifests.kinds.DocumentWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep git add}, which sends its options as a GitSource manifest. */
@Command(name = "add", description = "Follow a Git repository, and wait for the first sync")
final class GitAddCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the new source")
  private String name = "";

  @Parameters(
      index = "1",
      paramLabel = "URL",
      description = "HTTPS, HTTP or SSH URL of the repository")
  private String url = "";

  @Option(
      names = "--branch",
      paramLabel = "NAME",
      description = "Branch to follow (default: the default branch)")
  private String branch = "";

  @Option(names = "--tag", paramLabel = "NAME", description = "Tag to follow")
  private String tag = "";

  @Option(names = "--commit", paramLabel = "ID", description = "Full ID of a commit to stay on")
  private String commit = "";

  @Option(
      names = "--path",
      paramLabel = "DIRECTORY",
      description = "Directory to apply, with its subdirectories (default: the root)")
  private String path = "";

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      description = "Time between two polls (default: 1m)")
  private String interval = "";

  @Option(names = "--prune", description = "Remove objects whose manifests were deleted")
  private boolean prune;

  @Option(names = "--self-heal", description = "Revert manual changes")
  private boolean selfHeal;

  @Option(
      names = "--set",
      paramLabel = "NAME",
      description = "Apply set to use or take over (default: the source's name)")
  private String set = "";

  @Option(
      names = "--var",
      paramLabel = "KEY=VALUE",
      description = "Variable for Compose files, which all users can read (repeatable)")
  private List<String> variables = new ArrayList<>();

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description = "Enable the services of a profile (repeatable)")
  private List<String> profiles = new ArrayList<>();

  @Option(
      names = "--relative-mounts",
      paramLabel = "MODE",
      description = "How to store writable relative mounts: 'volume' (the default and only mode)")
  private String relativeMounts = "";

  @Option(
      names = "--stack",
      paramLabel = "PATTERN",
      description = "Limit the source to the deployer role for these stacks (repeatable)")
  private List<String> stacks = new ArrayList<>();

  @Option(
      names = "--grant",
      paramLabel = "NAME",
      description = "Exception to a deployer's limits, such as bind-mounts (repeatable)")
  private List<String> grants = new ArrayList<>();

  @Option(
      names = "--domain",
      paramLabel = "PATTERN",
      description =
          "Limit a deployer's routes to these hosts, such as '*.example.com' (repeatable)")
  private List<String> domains = new ArrayList<>();

  @Option(
      names = "--quota",
      paramLabel = "NAME=LIMIT",
      split = ",",
      description =
          "Limit a deployer's tasks, cpus, memory or stored data, as in memory=8g (repeatable)")
  private List<String> quota = new ArrayList<>();

  @Option(
      names = "--username",
      paramLabel = "NAME",
      description = "HTTP user name to send with the token (default: git)")
  private String username = "";

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "File with an HTTP password or access token, or - for standard input")
  private String tokenFile = "";

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      description = "CA certificates that verify an HTTPS server")
  private String ca = "";

  @Option(
      names = "--ssh-key",
      paramLabel = "FILE",
      description = "SSH private key without a passphrase (default: generate a deploy key)")
  private String sshKey = "";

  @Option(
      names = "--known-hosts",
      paramLabel = "FILE",
      description = "Accepted SSH host keys (default: trust the key on first use)")
  private String knownHosts = "";

  @Option(
      names = "--allowed-signers",
      paramLabel = "FILE",
      description = "Apply only commits that are signed by one of the SSH public keys in a file")
  private String allowedSigners = "";

  @Option(names = "--webhook", description = "Generate a secret for push webhooks")
  private boolean webhook;

  @Option(
      names = "--report-status",
      description =
          "Report the outcome of each commit to the server, with the token of --token-file")
  private boolean reportStatus;

  @Option(
      names = "--provider",
      paramLabel = "NAME",
      description =
          "Kind of server for --report-status: github, gitlab or gitea (default: from the host name)")
  private String provider = "";

  @Option(
      names = "--api-url",
      paramLabel = "URL",
      description =
          "URL of the server's API for --report-status (default: from the repository's URL)")
  private String apiUrl = "";

  @Mixin private GitCommands.SyncOptions options = new GitCommands.SyncOptions();

  @Override
  public Integer call() {
    GitSourceView.CreateRequest request =
        new GitSourceView.CreateRequest(
            DocumentWriter.write(ManifestKind.GITSOURCE, Tree.of(name), Scalar.NULL_VALUE, spec()),
            read("--token-file", tokenFile),
            read("--ssh-key", sshKey),
            webhook);
    GitSourceView.Created created =
        daemon().post(Listing.GIT_SOURCES.path(), request, GitSourceView.Created.class);
    created.warnings().forEach(warning -> invocation().printNotice("warning: " + warning));
    println("Created Git source " + name);
    if (!created.hostKey().isEmpty()) {
      println("Trusted the server's host key. Check its fingerprint: " + created.hostKey());
    }
    if (!created.deployKey().isEmpty()) {
      println("Add this read-only deploy key to the repository:\n\n" + created.deployKey() + "\n");
    }
    created.webhookUrls().forEach(hook -> println("Webhook URL: " + hook));
    if (webhook) {
      println("Webhook secret: " + created.webhookSecret());
    }
    invocation().flushOutput();
    return options.await(this, name, 1, !created.deployKey().isEmpty());
  }

  private Map<String, Tree> spec() {
    if (Stream.concat(stacks.stream(), profiles.stream()).anyMatch(String::isEmpty)) {
      throw CliException.usage("--stack and --profile must not be empty");
    }
    Tree ref =
        new JsonObjectBuilder()
            .putIfNotEmpty("branch", Tree.of(branch))
            .putIfNotEmpty("tag", Tree.of(tag))
            .putIfNotEmpty("commit", Tree.of(commit))
            .build();
    String authorities = read("--ca", ca);
    // Over SSH, only the API can use the certificates.
    boolean onlyApi = reportStatus && GitSourceSpec.of(url, name).usesSsh();
    Tree credentials =
        RecordMapper.writeSparse(
            new GitSourceSpec.Credentials(
                username, "", onlyApi ? "" : authorities, "", read("--known-hosts", knownHosts)));
    List<String> signers =
        read("--allowed-signers", allowedSigners)
            .lines()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .toList();
    if (signers.isEmpty() && !allowedSigners.isEmpty()) {
      throw CliException.failed("--allowed-signers: the file contains no public key");
    }
    return new JsonObjectBuilder()
        .put("url", Tree.of(url))
        .putIfNotEmpty("ref", ref)
        .putIfNotEmpty("path", Tree.of(path))
        .putIfNotEmpty("interval", Tree.of(interval))
        .putIfNotEmpty("prune", Tree.of(prune))
        .putIfNotEmpty("selfHeal", Tree.of(selfHeal))
        .putIfNotEmpty("set", Tree.of(set))
        .putIfNotEmpty("variables", Tree.ofStringMap(KeyValues.parse(variables)))
        .putIfNotEmpty("profiles", Tree.ofStrings(profiles))
        .putIfNotEmpty("relativeMounts", Tree.of(relativeMounts))
        .putIfNotEmpty("stacks", Tree.ofStrings(stacks))
        .putIfNotEmpty("grants", Tree.ofStrings(grants))
        .putIfNotEmpty("domains", Tree.ofStrings(domains))
        .putIfNotEmpty("quota", Tree.ofStringMap(KeyValues.parse(quota)))
        .putIfNotEmpty("credentials", credentials)
        .putIfNotEmpty("allowedSigners", Tree.ofStrings(signers))
        .putIfNotEmpty("reportStatus", reportStatus(onlyApi ? authorities : ""))
        .build()
        .fields();
  }

  private Tree reportStatus(String authorities) {
    if (!reportStatus) {
      if (!provider.isEmpty() || !apiUrl.isEmpty()) {
        throw CliException.usage("--provider and --api-url require --report-status");
      }
      return Tree.of("");
    } else if (tokenFile.isEmpty()) {
      throw CliException.usage(
          "--report-status requires --token-file with a token that may write commit statuses");
    }
    return new JsonObjectBuilder()
        .put(
            "provider",
            Tree.of(provider.isEmpty() ? StatusReporting.Provider.guess(url).wireName() : provider))
        .put("token", Tree.of(GitSourceView.CreateRequest.secretName(name, "token")))
        .putIfNotEmpty("apiUrl", Tree.of(apiUrl))
        .putIfNotEmpty("ca", Tree.of(authorities))
        .build();
  }

  private String read(String option, String file) {
    return InputFiles.readText(invocation(), option, file);
  }
}
