package dev.skep.cli.command.cluster;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.CaView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.DurationConverter;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.progress.RotationProgress;
import dev.skep.cli.progress.WaitStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code skep swarm ca}. Its options and messages follow the Docker CLI. */
@Command(name = "ca", description = "Display and rotate the root CA")
final class CaCommand extends ClientCommand {
  @Option(
      names = "--rotate",
      description = "Rotate the root CA. Without --ca-cert and --ca-key, a new one is generated")
  private boolean rotate;

  @Option(
      names = "--ca-cert",
      paramLabel = "FILE",
      description = "Path of the PEM-encoded root certificate to rotate to")
  private String certificate = "";

  @Option(
      names = "--ca-key",
      paramLabel = "FILE",
      description = "Path of the PEM-encoded ECDSA key of that certificate")
  private String key = "";

  @Option(
      names = "--cert-expiry",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Validity period of node certificates, for example 2160h")
  private @Nullable Duration expiry;

  @Option(names = "--external-ca", hidden = true)
  private String externalCa = "";

  @Option(
      names = "--finish",
      description =
          "Finish the rotation without the nodes that are down. They must join the cluster again")
  private boolean finish;

  @Option(
      names = "--recover",
      description =
          "Let the nodes renew expired certificates for 10 minutes. Run this on each manager")
  private boolean recover;

  @Option(
      names = {"-d", "--detach"},
      description = "Exit immediately instead of waiting for the rotation to finish")
  private boolean detach;

  @Option(
      names = {"-q", "--quiet"},
      description = "Suppress progress output")
  private boolean quiet;

  @Mixin private TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

  private List<String> shown = List.of();

  @Override
  public Integer call() {
    checkOptions();
    if (recover) {
      CaView.Recovery recovery =
          RecordMapper.read(nodeClient().post("/swarm/ca/recover"), CaView.Recovery.class);
      println(
          "This node accepts expired node certificates for " + recovery.minutes() + " minutes.");
      println("Run this command on each manager. The nodes then renew their certificates.");
    } else if (rotate) {
      CaView.RotateRequest request =
          new CaView.RotateRequest(
              read(certificate), read(key), expiry == null ? 0 : Math.max(1, expiry.toSeconds()));
      follow(daemon().post("/swarm/ca/rotate", request, CaView.class));
    } else if (finish) {
      follow(RecordMapper.read(daemon().post("/swarm/ca/finish"), CaView.class));
    } else {
      CaView ca = daemon().get("/swarm/ca", CaView.class);
      println(ca.certificate().strip());
      if (!quiet) {
        RotationProgress.notices(ca).forEach(invocation()::printNotice);
      }
    }
    return ok();
  }

  private void checkOptions() {
    if (Stream.of(rotate, finish, recover).filter(set -> set).count() > 1) {
      throw CliException.usage("specify only one of --rotate, --finish and --recover");
    }
    requireRotate("ca-cert", !certificate.isEmpty());
    requireRotate("ca-key", !key.isEmpty());
    requireRotate("cert-expiry", expiry != null);
    requireRotate("external-ca", !externalCa.isEmpty());
    if (!externalCa.isEmpty()) {
      throw CliException.failed("external CAs are not supported; omit --external-ca");
    }
    if (!certificate.isEmpty() && key.isEmpty()) {
      throw CliException.failed(
          "the --ca-cert flag requires that a --ca-key flag be provided as well");
    }
  }

  private void requireRotate(String option, boolean isSet) {
    if (isSet && !rotate) {
      throw CliException.failed(
          "`--" + option + "` flag requires the `--rotate` flag to update the CA");
    }
  }

  private String read(String file) {
    try {
      String text = file.isEmpty() ? "" : Files.readString(invocation().directory().resolve(file));
      if (!file.isEmpty() && text.isBlank()) {
        throw CliException.failed(file + " is empty; it must contain PEM data");
      }
      return text;
    } catch (IOException e) {
      throw CliException.failed("cannot read " + file + "; it must be a readable PEM file");
    }
  }

  /** Prints each change in the progress, and then the new root certificate. */
  private void follow(CaView first) {
    if (detach) {
      return;
    }
    show(first);
    CaView rotated =
        timeout
            .waiter(invocation())
            .await(Waiter.continuation("The rotation", "skep swarm ca"), _ -> check());
    println(rotated.certificate().strip());
  }

  private WaitStatus<CaView> check() {
    CaView ca = clusterClient().get("/swarm/ca?fresh=true", CaView.class);
    show(ca);
    return RotationProgress.isDone(ca)
        ? WaitStatus.done(ca)
        : WaitStatus.pending(
            "the root CA rotation has not finished\n"
                + String.join("\n", RotationProgress.lines(ca)));
  }

  private void show(CaView ca) {
    List<String> lines = quiet ? List.of() : RotationProgress.lines(ca);
    lines.stream().filter(line -> !shown.contains(line)).forEach(this::println);
    shown = lines;
  }
}
