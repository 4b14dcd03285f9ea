package dev.skep.cli.command.token;

import dev.skep.api.model.Access;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.IdentityView;
import dev.skep.api.wire.rest.SessionView;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.OutputFormat;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code skep whoami}. */
@Command(name = "whoami", description = "Display your identity and rights")
public final class WhoamiCommand extends ClientCommand {
  @Mixin private OutputFormat outputFormat = new OutputFormat();

  @Override
  public Integer call() {
    Tree identity = daemon().get("/whoami");
    print(
        outputFormat.render(
            identity, () -> format(RecordMapper.read(identity.escaped(), IdentityView.class))));
    return ok();
  }

  private String format(IdentityView identity) {
    Access access = identity.access();
    Map<String, String> lines = new LinkedHashMap<>();
    lines.put("User", identity.name());
    lines.put("Role", access.role().wireName());
    lines.put("Stacks", String.join(", ", access.stacks()));
    lines.put(
        "Grants",
        access.grants().stream().map(Access.Grant::wireName).collect(Collectors.joining(", ")));
    lines.put("Domains", String.join(", ", access.domains()));
    lines.put("Quota", access.quotaOrDefault().describe());
    SessionView session = identity.session();
    if (session != null) {
      lines.put("Issuer", session.issuer());
      lines.put("Subject", session.subject());
      lines.put(
          "Rule",
          session.claims().entrySet().stream()
              .map(claim -> claim.getKey() + "=" + claim.getValue())
              .collect(Collectors.joining(", ", session.rule() + " (", ")")));
      lines.put(
          "Expires",
          session.expiresAt().truncatedTo(ChronoUnit.SECONDS)
              + (session.renewable() ? ", unless the provider renews the session" : ""));
    }
    return lines.entrySet().stream()
        .filter(line -> !line.getValue().isEmpty())
        .map(line -> "%-9s%s%n".formatted(line.getKey() + ":", line.getValue()))
        .collect(Collectors.joining());
  }
}
