package dev.skep.cli.command.cluster;

import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.framework.armor.ArmoredEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.value.EncryptedFormat;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.InputFiles;
import dev.skep.cli.command.base.Subcommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep secret encrypt}, which needs neither a cluster nor a private key. */
@Command(
    name = "encrypt",
    description = "Encrypt a file for a public key, so that it can be kept in Git")
final class EncryptCommand extends Subcommand implements Callable<Integer> {
  @Option(
      names = {"-r", "--recipient"},
      required = true,
      paramLabel = "KEY",
      description = "Public key from 'skep secret key ls' (repeatable)")
  private List<String> recipients = new ArrayList<>();

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FILE",
      description = "File to write (default: standard output)")
  private String output = "";

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = "File to encrypt, or - for standard input (default: -)")
  private String file = "-";

  @Override
  public Integer call() {
    List<RecipientStanzaWriter> writers =
        recipients.stream().map(EncryptCommand::writerFor).toList();
    byte[] content = InputFiles.read(invocation(), "FILE", file);
    if (EncryptedFormat.of(Bytes.of(content)).isPresent()) {
      throw CliException.failed("the file is already encrypted");
    }
    ByteArrayOutputStream encrypted = new ByteArrayOutputStream();
    try (WritableByteChannel channel =
        new ArmoredEncryptingChannelFactory()
            .newEncryptingChannel(Channels.newChannel(encrypted), writers)) {
      Channels.newOutputStream(channel).write(content);
    } catch (IOException | GeneralSecurityException e) {
      throw CliException.failed("cannot encrypt the file: " + e.getMessage());
    }
    String text = encrypted.toString(StandardCharsets.US_ASCII).strip() + "\n";
    if (text.length() >= DesiredPayload.MAX_SECRET_BYTES) {
      throw CliException.failed(
          "the encrypted file would exceed the size limit of a secret; split the file");
    }
    write(text);
    return ok();
  }

  private void write(String text) {
    if (output.isEmpty()) {
      print(text);
      return;
    }
    try {
      Files.writeString(invocation().directory().resolve(output), text);
    } catch (IOException e) {
      throw CliException.failed(
          "cannot write " + output + "; check that its directory exists and is writable");
    }
  }

  /** The error omits the value, which could be a private key. */
  private static RecipientStanzaWriter writerFor(String recipient) {
    try {
      return X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(recipient);
    } catch (GeneralSecurityException | RuntimeException e) {
      throw CliException.usage(
          "invalid recipient: use a public key that starts with age1, from 'skep secret key ls'");
    }
  }
}
