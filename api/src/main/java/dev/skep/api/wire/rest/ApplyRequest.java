package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Map;

/**
 * A request to apply a stack's Compose files, or an apply set's manifests, in one transaction.
 *
 * @param files (required) the manifests, at least one; among the Compose files of one stack, later
 *     files override earlier ones
 * @param directory the absolute client directory against which relative paths in a stack's files
 *     are resolved
 * @param stack for an apply set, the name of the stack formed by the explicitly named Compose
 *     files; empty to use the name of the first file's directory
 * @param environment the variables that the manifests refer to and that are set on the client; no
 *     other client variables are sent. The key {@code DIRECTORY/NAME} sets a variable from the
 *     {@code .env} file in that directory, which applies if {@code NAME} is not set. Keys that
 *     start with {@code include:} replace the env files of included projects. A client can omit
 *     them and send those files in {@code referenced}.
 * @param referenced the files that the manifests refer to
 * @param dryRun whether to report the changes without applying them
 * @param prune for an apply set, whether to delete objects that it owns and that are no longer in
 *     the manifests
 * @param noPrune for a stack, whether objects that are no longer in the files are kept as part of
 *     the stack
 * @param strict for a stack, whether to parse the files exactly as the docker CLI does
 * @param stackDeploy for a stack, whether to follow Swarm where Swarm and Docker Compose give the
 *     files different meanings, as {@code skep stack deploy} does
 * @param envFiles the names of the files that provided variables, for the stack history
 * @param profiles the profiles to enable in addition to services without a profile; {@code *}
 *     enables all profiles
 * @param relativeMounts the value of {@code x-skep.relative_mounts} for all stacks, or empty. The
 *     default and only mode is {@code volume}.
 * @param resolveImage when to resolve image tags to digests: {@code always} (the default if empty),
 *     {@code changed} (only for new services and changed tags), or {@code never}
 * @param logins registry credentials; each service stores the credentials for its image's registry
 * @param builtImages the references of the images that the client built and pushed, by the
 *     service's name in the cluster
 * @param ttlSeconds for a stack, the time after which it is removed together with the volumes that
 *     it created, at most 365 days. If it is 0, an expiring stack is renewed for its previous time,
 *     and any other stack is permanent.
 * @param sources the files and directories that the user specified. Pruning deletes only the
 *     objects that came from them.
 */
public record ApplyRequest(
    List<File> files,
    String directory,
    String stack,
    Map<String, String> environment,
    List<ReferencedFile> referenced,
    boolean dryRun,
    boolean prune,
    boolean noPrune,
    boolean strict,
    boolean stackDeploy,
    List<String> envFiles,
    List<String> profiles,
    String relativeMounts,
    String resolveImage,
    List<RegistryView.Login> logins,
    Map<String, String> builtImages,
    long ttlSeconds,
    List<Source> sources) {
  public ApplyRequest {
    files = Immutable.list(files);
    directory = Immutable.string(directory);
    stack = Immutable.string(stack);
    environment = WireDefaults.map(environment);
    referenced = Immutable.list(referenced);
    envFiles = Immutable.list(envFiles);
    profiles = Immutable.list(profiles);
    relativeMounts = Immutable.string(relativeMounts);
    resolveImage = Immutable.string(resolveImage);
    logins = Immutable.list(logins);
    builtImages = WireDefaults.map(builtImages);
    sources = Immutable.list(sources);
  }

  /**
   * A file or directory that the user specified.
   *
   * @param path (required) the absolute path on the client
   * @param location (required) an identifier that is the same wherever the project is checked out:
   *     the host and path of its Git repository followed by the path in it, as in {@code
   *     example.com/acme/shop.git/deploy}, or else an absolute path
   */
  public record Source(String path, String location) {
    public Source {
      path = Immutable.string(path);
      location = Immutable.string(location);
    }
  }

  /**
   * A manifest file.
   *
   * @param name (required) the file name used in error messages, based on the file or directory
   *     that the user specified; {@code -} for standard input, or empty for text that is not from a
   *     file
   * @param text (required) the file content
   * @param path for an apply set, the absolute path on the client; relative paths in the manifest
   *     are resolved against its directory
   * @param named for an apply set, whether the user specified this file explicitly. Explicitly
   *     specified Compose files are merged into one stack, while each Compose file found in a
   *     directory is a separate stack.
   */
  public record File(String name, String text, String path, boolean named) {
    public File {
      name = Immutable.string(name);
      text = Immutable.string(text);
      path = Immutable.string(path);
    }
  }

  /**
   * A file that a manifest refers to, such as the content of a secret.
   *
   * @param path (required) the absolute path on the client. For the source of a relative bind
   *     mount, the path has the prefix {@code archive:}, and the content is an archive. The archive
   *     is a zlib stream of big-endian 32-bit integers and strings. It has the number of entries,
   *     followed by each entry's path, mode, owner, group, length, and content. A path is a 16-bit
   *     length followed by modified UTF-8, and is empty for the first entry, the root. A directory
   *     has the length -1 and precedes its children.
   * @param content (required) the file content, encoded in base64 (RFC 4648)
   */
  public record ReferencedFile(String path, String content) {
    /** Returns a string representation that omits the file content, which may be secret. */
    @Override
    public String toString() {
      return "ReferencedFile[" + path + "]";
    }
  }

  /**
   * Returns a string representation that omits the values of environment variables, which may be
   * secret.
   */
  @Override
  public String toString() {
    return "ApplyRequest[" + files.stream().map(File::name).toList() + "]";
  }
}
