package dev.skep.cli.command.backup;

import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.UnsupportedRecipientStanzaException;
import com.exceptionfactory.jagged.framework.stream.StandardDecryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import dev.skep.api.wire.codec.BackupCodec;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that name a backup file and the identity that decrypts it. */
final class BackupFile {
  /** The prefix of an age private key. */
  static final String IDENTITY_PREFIX = "AGE-SECRET-KEY-1";

  /** Maximum size of an identity file. A larger file was passed by mistake. */
  private static final int MAX_IDENTITY_BYTES = 64 * 1024;

  @Option(
      names = {"-i", "--identity"},
      paramLabel = "FILE",
      required = true,
      description = "File with the age private key, or - for standard input")
  private String identity = "";

  @Parameters(paramLabel = "BACKUP", description = "Backup file")
  private String file = "";

  /**
   * Authenticates the whole file, and then returns a stream of its decrypted content.
   *
   * @throws CliException if the identity does not match or the file is damaged
   */
  InputStream open(Invocation invocation) {
    List<RecipientStanzaReader> identities = readIdentities(invocation);
    if (file.equals("-")) {
      throw CliException.usage(
          "cannot read a backup from standard input, because it is read twice; save it to a file");
    }
    Path path = invocation.directory().resolve(file);
    if (!Files.isRegularFile(path) || !Files.isReadable(path)) {
      throw CliException.failed("cannot read " + file + ": it is not a readable file");
    }
    try {
      try (InputStream content = decrypt(path, identities)) {
        content.transferTo(OutputStream.nullOutputStream());
      }
      return decrypt(path, identities);
    } catch (UnsupportedRecipientStanzaException e) {
      throw CliException.failed(
          "cannot decrypt %s: it was not encrypted to the key in %s; use the identity of a recipient that was passed to 'skep cluster backup'"
              .formatted(file, identitySource()));
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      // Damaged input must never be reported as an internal error.
      throw invalid("it is truncated, damaged, or not an age file; use another copy");
    }
  }

  /**
   * Decrypts and decodes the file.
   *
   * @throws CliException if the file is not a complete backup
   */
  BackupCodec.Summary verify(Invocation invocation) {
    try {
      return BackupCodec.summarize(open(invocation));
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
  }

  private static InputStream decrypt(Path path, List<RecipientStanzaReader> identities)
      throws IOException, GeneralSecurityException {
    ReadableByteChannel encrypted = Files.newByteChannel(path);
    try {
      return Channels.newInputStream(
          new StandardDecryptingChannelFactory().newDecryptingChannel(encrypted, identities));
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      encrypted.close();
      throw e;
    }
  }

  private CliException invalid(String reason) {
    return CliException.failed("cannot use backup " + file + ": " + reason);
  }

  private String identitySource() {
    return identity.equals("-") ? "standard input" : identity;
  }

  private List<RecipientStanzaReader> readIdentities(Invocation invocation) {
    if (identity.contains(IDENTITY_PREFIX)) {
      throw CliException.usage("--identity takes the name of a file, not the key itself");
    }
    List<RecipientStanzaReader> identities = new ArrayList<>();
    try (InputStream in =
        identity.equals("-")
            ? invocation.in()
            : Files.newInputStream(invocation.directory().resolve(identity))) {
      String text = new String(in.readNBytes(MAX_IDENTITY_BYTES), StandardCharsets.US_ASCII);
      for (String line : text.lines().map(String::strip).toList()) {
        if (line.startsWith(IDENTITY_PREFIX)) {
          identities.add(X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(line));
        }
      }
    } catch (IOException e) {
      throw CliException.failed(
          "cannot read " + identitySource() + ": " + BackupCommands.describe(e));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      // Omit the cause, because its message could contain part of the key.
      throw CliException.failed("the private key in " + identitySource() + " is damaged");
    }
    if (identities.isEmpty()) {
      throw CliException.failed(
          "%s contains no age private key (%s...); use the file that 'skep backup keygen' created"
              .formatted(identitySource(), IDENTITY_PREFIX));
    }
    return identities;
  }
}
