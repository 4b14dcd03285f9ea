package dev.skep.agent.floating;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.MoveHookHost;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.util.SecretRedactor;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.agent.AssignedHook;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pulls and runs hooks. Calls block, and an interrupt cancels them. Errors contain no secrets,
 * because they are logged and every role can read them.
 *
 * @param onPulled receives each image from a registry, so that it is removed when it is unused
 * @param diskFull returns whether the disk is too full for a pull
 * @param proxyVariables the variables for the node's HTTP proxy
 */
public record HookExecutor(
    MoveHookHost host,
    PushedImages pushedImages,
    Consumer<String> onPulled,
    BooleanSupplier diskFull,
    ContainerRunner.NodeEnvironmentSource proxyVariables) {
  private static final Logger LOG = LoggerFactory.getLogger(HookExecutor.class);

  private static final String CONTAINER = "skep-on-move";

  /** Number of characters at the end of a hook's output that its error quotes. */
  private static final int EXCERPT_LENGTH = 400;

  /** Hiding shorter values, such as a port or a TTL, would make the output unreadable. */
  private static final int MIN_PASSWORD_LENGTH = 8;

  /** The source of the images that are not in a registry. */
  @FunctionalInterface
  public interface PushedImages {
    /** Blocks until the engine has the image. */
    void fetch(String image) throws RuntimeFailure, InterruptedException;
  }

  private interface Step {
    String run() throws RuntimeFailure, InterruptedException;
  }

  /** Obtains a missing image. Returns the error, or an empty string on success. */
  String prepare(AssignedHook hook) {
    return attempt(
        hook,
        () -> {
          // The container of a crashed daemon must not continue after the address has moved.
          host.kill(containerName(hook.address()));
          if (!host.hasImage(hook.image())) {
            download(hook);
          }
          return "";
        });
  }

  private void download(AssignedHook hook) throws RuntimeFailure, InterruptedException {
    if (PushedImage.matches(hook.image())) {
      pushedImages.fetch(hook.image());
    } else {
      List<RegistryCredentials> logins =
          hook.logins().stream()
              .map(login -> new RegistryCredentials(login.header(), login.description()))
              .toList();
      host.pull(hook.image(), logins, diskFull);
      onPulled.accept(hook.image());
    }
  }

  /** Returns the container that runs a hook on a node with the given addresses, best first. */
  static ContainerRunner.Request request(AssignedHook hook, List<InetAddress> nodeAddresses) {
    Map<String, String> environment = new HashMap<>(hook.environment());
    environment.putAll(hook.secrets());
    for (InetAddress address : nodeAddresses.reversed()) {
      environment.put(
          address instanceof Inet4Address ? AssignedHook.NODE_IPV4 : AssignedHook.NODE_IPV6,
          HostIp.format(address));
    }
    return new ContainerRunner.Request(
        containerName(hook.address()),
        CONTAINER,
        hook.image(),
        hook.command(),
        environment,
        List.of(),
        Bytes.EMPTY,
        hook.timeout());
  }

  /** Runs a hook. Returns the error, or an empty string on success. */
  String run(AssignedHook hook, ContainerRunner.Request request) {
    return attempt(hook, () -> describe(hook, host.run(request, proxyVariables)));
  }

  private static String describe(AssignedHook hook, ContainerRunner.Exit exit) {
    if (exit.code() == 0) {
      return "";
    }
    String output = tail(exit.stdout() + "\n" + exit.stderr(), SecretRedactor.MAX_LENGTH);
    String excerpt = tail(SecretRedactor.redact(output, confidential(hook)), EXCERPT_LENGTH);
    String outcome =
        exit.code() == ContainerRunner.Exit.TIMED_OUT
            ? "timed out after %d s".formatted(hook.timeout().toSeconds())
            : "exit code " + exit.code();
    return excerpt.isEmpty() ? outcome : outcome + ": " + excerpt;
  }

  /** Returns the secrets, and the values of the manifest that are long enough to be passwords. */
  private static List<String> confidential(AssignedHook hook) {
    return Stream.concat(
            hook.secrets().values().stream(),
            hook.environment().entrySet().stream()
                .filter(it -> !it.getKey().startsWith("SKEP_"))
                .map(Map.Entry::getValue)
                .filter(value -> value.length() >= MIN_PASSWORD_LENGTH))
        .toList();
  }

  private static String tail(String text, int length) {
    return text.substring(Math.max(0, text.length() - length)).strip();
  }

  private static String attempt(AssignedHook hook, Step step) {
    try {
      return step.run();
    } catch (RuntimeFailure e) {
      return SecretRedactor.redact(e.message(), confidential(hook));
    } catch (InterruptedException _) {
      return "canceled";
    } catch (RuntimeException e) {
      return "internal error: " + SecretRedactor.redact(e.toString(), confidential(hook));
    }
  }

  /** Kills the hook of an address, if it is running. */
  void kill(Id address) {
    try {
      host.kill(containerName(address));
    } catch (RuntimeFailure e) {
      LOG.warn(
          "cannot kill container {}; it ends after its timeout: {}",
          containerName(address),
          e.message());
    }
  }

  private static String containerName(Id address) {
    return CONTAINER + "-" + address;
  }
}
