package dev.skep.cli.command.install;

import dev.skep.cli.command.base.CliException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The archives of one release, as listed in the {@code SHA256SUMS} file of a local directory. */
final class ReleaseFiles {
  private static final String CHECKSUMS = "SHA256SUMS";
  private static final Pattern ENTRY =
      Pattern.compile(
          "(?<sum>[0-9a-f]{64}) [ *](?<name>skep[-_](?<version>\\d+\\.\\d+\\.\\d+(-\\w+(\\.\\w+)*)?)"
              + "(_|-linux-)(?<arch>[a-z0-9]+)\\.(?<extension>deb|tar\\.gz))");

  /** A deb or tarball and its expected SHA-256 checksum. */
  record Archive(Path file, String checksum, String version, String architecture, String format) {
    String name() {
      return String.valueOf(file.getFileName());
    }
  }

  private final Path directory;
  private final List<Archive> archives;
  private final Map<Path, String> actualChecksums = new ConcurrentHashMap<>();

  private ReleaseFiles(Path directory, List<Archive> archives) {
    this.directory = directory;
    this.archives = archives;
  }

  /** Reads a release, or throws {@link CliException} if the directory does not have exactly one. */
  static ReleaseFiles read(Path directory) {
    Path list = directory.resolve(CHECKSUMS);
    if (!Files.isRegularFile(list)) {
      throw CliException.failed(
          list + " was not found; set --release to the directory with the release files");
    }
    try (Stream<String> lines = Files.lines(list, StandardCharsets.ISO_8859_1)) {
      List<Archive> archives =
          lines
              .map(ENTRY::matcher)
              .filter(Matcher::matches)
              .map(entry ->
                  new Archive(
                      directory.resolve(entry.group("name")),
                      entry.group("sum"),
                      entry.group("version"),
                      entry.group("arch"),
                      entry.group("extension").equals("deb") ? "deb" : "tarball"))
              .toList();
      if (archives.stream().map(Archive::version).distinct().count() != 1) {
        throw CliException.failed(
            list + " must list the files of exactly one skep release; download it again");
      }
      return new ReleaseFiles(directory, archives);
    } catch (IOException e) {
      throw CliException.failed("cannot read " + list + ": " + e);
    }
  }

  String version() {
    return archives.getFirst().version();
  }

  /** Returns the archive for a host, or throws {@link CliException} if it is missing or damaged. */
  Archive archiveFor(HostFacts host) {
    Archive archive =
        host.formats().stream()
            .flatMap(
                format -> archives.stream().filter(candidate -> candidate.format().equals(format)))
            .filter(candidate -> candidate.architecture().equals(host.architecture()))
            .filter(candidate -> Files.isRegularFile(candidate.file()))
            .findFirst()
            .orElseThrow(() ->
                CliException.failed(
                    "%s has no %s of skep %s for the architecture %s; %s"
                        .formatted(
                            directory,
                            String.join(" or ", host.formats()),
                            version(),
                            host.architecture(),
                            host.architecture().matches("amd64|arm64")
                                ? "download it to that directory"
                                : "skep supports only amd64 and arm64")));
    if (!actualChecksums
        .computeIfAbsent(archive.file(), ReleaseFiles::checksum)
        .equals(archive.checksum())) {
      throw CliException.failed(
          "%s does not match its checksum in %s; download it again"
              .formatted(archive.file(), CHECKSUMS));
    }
    return archive;
  }

  private static String checksum(Path file) {
    try (InputStream content = Files.newInputStream(file)) {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      content.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      return HexFormat.of().formatHex(digest.digest());
    } catch (IOException | NoSuchAlgorithmException e) {
      throw CliException.failed("cannot read " + file + ": " + e);
    }
  }
}
