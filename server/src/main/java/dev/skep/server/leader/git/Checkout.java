package dev.skep.server.leader.git;

import dev.skep.api.Bytes;
import dev.skep.api.model.GitCommit;
import dev.skep.api.value.FileArchive;
import dev.skep.manifests.input.IsDirectoryException;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.kinds.ManifestFilter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.security.PublicKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.apache.sshd.common.config.keys.PublicKeyEntry;
import org.eclipse.jgit.lib.Config;
import org.eclipse.jgit.lib.FileMode;
import org.eclipse.jgit.lib.GpgConfig;
import org.eclipse.jgit.lib.ObjectId;
import org.eclipse.jgit.lib.ObjectLoader;
import org.eclipse.jgit.lib.PersonIdent;
import org.eclipse.jgit.lib.Repository;
import org.eclipse.jgit.lib.SignatureVerifiers;
import org.eclipse.jgit.revwalk.RevCommit;
import org.eclipse.jgit.revwalk.RevWalk;
import org.eclipse.jgit.signing.ssh.SigningKeyDatabase;
import org.eclipse.jgit.treewalk.TreeWalk;
import org.jspecify.annotations.Nullable;

/**
 * The files of one commit, in memory. Paths are relative to the root of the repository, and neither
 * they nor symbolic links can leave it. Not thread-safe.
 */
public final class Checkout {
  /** Maximum number of symbolic links in one path, as on Linux. */
  private static final int MAX_LINKS = 40;

  private static final int MAX_PATH_BYTES = 4096;

  /** The only permission bit that Git records. */
  private static final int EXECUTABLE = 0100;

  /** Maximum number of bytes to read in total. Compression can hide far more than this. */
  private static final long MAX_READ_BYTES = 128L * 1024 * 1024;

  /** Maximum size of a {@code .gitattributes} file, well above that of any real one. */
  private static final int MAX_ATTRIBUTES_BYTES = 256 * 1024;

  static {
    SigningKeyDatabase.setInstance(new AnySigningKey());
  }

  private final Repository repository;
  private final RevCommit commit;
  private final GitAttributes attributes = new GitAttributes(this::readAttributes);
  private long bytesRead;
  private int entriesListed;

  /** An entry of a tree, with its path from the root. */
  private record Entry(int mode, ObjectId id, String path) {
    int type() {
      return mode & FileMode.TYPE_MASK;
    }
  }

  /**
   * An entry below a directory.
   *
   * @param path the path relative to that directory
   */
  record Listed(String path, Type type) {
    /** The kinds of entries. Only a directory that is too deep to be entered is listed. */
    enum Type {
      FILE,
      LINK,
      SUBMODULE,
      DIRECTORY
    }
  }

  Checkout(Repository repository, ObjectId commitOrTag) throws IOException {
    this.repository = repository;
    try (RevWalk walk = new RevWalk(repository)) {
      commit = walk.parseCommit(commitOrTag);
    }
  }

  /** Returns the commit's ID, author and subject. */
  public GitCommit commit() {
    @Nullable PersonIdent author = commit.getAuthorIdent();
    return new GitCommit(
        commit.name(),
        author == null ? "" : author.getName() + " <" + author.getEmailAddress() + ">",
        commit.getShortMessage());
  }

  /** Returns why the commit is not signed by one of the SSH public keys, or empty if it is. */
  Optional<String> findSignatureProblem(List<String> allowedSigners) throws IOException {
    byte @Nullable [] signature = commit.getRawGpgSignature();
    if (signature == null || SignatureVerifiers.getFormat(signature) != GpgConfig.GpgFormat.SSH) {
      return Optional.of("the commit has no SSH signature; sign it with a key in allowedSigners");
    }
    var result = SignatureVerifiers.verify(repository, new GpgConfig(new Config()), commit);
    if (result == null || !result.verified() || result.keyUser() == null) {
      return Optional.of("the commit's signature is invalid; sign it again");
    }
    return allowedSigners.stream()
            .anyMatch(line -> List.of(line.split("\\s+")).contains(result.keyUser()))
        ? Optional.empty()
        : Optional.of(
            "the commit is signed by the key "
                + result.keyFingerprint()
                + ", which is not in allowedSigners");
  }

  /** Returns the entries below a directory. The links among them are not followed. */
  List<Listed> list(String directory) throws IOException {
    Entry start = find(directory);
    if (start.type() != FileMode.TYPE_TREE) {
      throw new IOException("it is not a directory");
    }
    List<Listed> files = new ArrayList<>();
    try (TreeWalk walk = new TreeWalk(repository)) {
      walk.addTree(start.id());
      // Directories with equal content share one object, so a small commit can have many paths.
      while (walk.next()) {
        if (++entriesListed > BoundedRepository.MAX_OBJECTS) {
          throw new IOException("it contains too many files");
        } else if (walk.getPathLength() > MAX_PATH_BYTES) {
          throw new IOException("it contains a path that is too long");
        } else if (walk.isSubtree() && walk.getDepth() < ManifestFilter.MAX_DEPTH - 1) {
          walk.enterSubtree();
        } else {
          files.add(new Listed(walk.getPathString(), typeOf(walk.getRawMode(0))));
        }
      }
    }
    return files;
  }

  private static Listed.Type typeOf(int mode) {
    return switch (mode & FileMode.TYPE_MASK) {
      case FileMode.TYPE_SYMLINK -> Listed.Type.LINK;
      case FileMode.TYPE_GITLINK -> Listed.Type.SUBMODULE;
      case FileMode.TYPE_TREE -> Listed.Type.DIRECTORY;
      default -> Listed.Type.FILE;
    };
  }

  /**
   * Returns whether a path leads to a directory.
   *
   * @throws NoSuchFileException if the commit does not have the path
   * @throws IOException if it leads out of the repository or into a submodule
   */
  boolean isDirectory(String path) throws IOException {
    return find(path).type() == FileMode.TYPE_TREE;
  }

  /**
   * Returns a path with its symbolic links resolved.
   *
   * @throws NoSuchFileException if the commit does not have the path
   */
  String realPath(String path) throws IOException {
    return find(path).path();
  }

  /**
   * Reads at most the given number of bytes of a file.
   *
   * @throws NoSuchFileException if the file does not exist
   * @throws IOException if a checkout would have other content, as with Git LFS
   */
  Bytes read(String path, int maxBytes) throws IOException {
    Entry entry = find(path);
    if (entry.type() != FileMode.TYPE_FILE) {
      throw new IsDirectoryException();
    }
    byte[] content = read(entry.id(), Math.max(maxBytes, GitAttributes.HEADER_BYTES));
    Optional<String> conversion = attributes.findConversion(entry.path(), content);
    if (conversion.isPresent()) {
      throw new IOException(conversion.get());
    }
    return Bytes.of(Arrays.copyOf(content, Math.min(content.length, maxBytes)));
  }

  /**
   * Returns a file or directory with the modes of a checkout, and with the targets of its symbolic
   * links in their place.
   *
   * @param project the directory that the links must not leave
   * @throws NoSuchFileException if the commit does not have the path
   */
  FileArchive archive(String path, String project) throws IOException {
    FileArchive archive = new FileArchive();
    addTo(archive, "", path, "/" + find(project).path());
    return archive;
  }

  private void addTo(FileArchive archive, String name, String path, String project)
      throws IOException {
    Entry entry;
    try {
      entry = find(path);
    } catch (NoSuchFileException e) {
      throw name.isEmpty() ? e : ReferencedFiles.brokenLink(path);
    } catch (IOException e) {
      throw new IOException(path + ": " + e.getMessage(), e);
    }
    if (!UnixPath.isWithin("/" + entry.path(), project)) {
      throw ReferencedFiles.linkLeavesProject(path);
    } else if (entry.type() == FileMode.TYPE_FILE) {
      int mode = (entry.mode() & EXECUTABLE) == 0 ? 0644 : 0755;
      archive.add(new FileArchive.Entry(name, mode, 0, 0, readForArchive(entry.path())));
      return;
    }
    archive.add(new FileArchive.Entry(name, 0755, 0, 0, null));
    try (TreeWalk walk = new TreeWalk(repository)) {
      walk.addTree(entry.id());
      while (walk.next()) {
        String child = walk.getNameString();
        addTo(
            archive,
            FileArchive.child(name, child),
            FileArchive.child(entry.path(), child),
            project);
      }
    }
  }

  private Bytes readForArchive(String path) throws IOException {
    try {
      return read(path, FileArchive.MAX_BYTES + 1);
    } catch (IOException e) {
      throw new IOException(path + ": " + e.getMessage(), e);
    }
  }

  /** Like Git, this ignores an attributes file that is a symbolic link. */
  private byte[] readAttributes(String directory) throws IOException {
    Optional<Entry> file =
        child(find(directory), GitAttributes.FILE).filter(it -> it.type() == FileMode.TYPE_FILE);
    byte[] content = file.isEmpty() ? new byte[0] : read(file.get().id(), MAX_ATTRIBUTES_BYTES + 1);
    if (content.length > MAX_ATTRIBUTES_BYTES) {
      throw new IOException(
          directory + GitAttributes.FILE + " is larger than " + MAX_ATTRIBUTES_BYTES + " bytes");
    }
    return content;
  }

  private byte[] read(ObjectId blob, int maxBytes) throws IOException {
    ObjectLoader loader = repository.open(blob);
    bytesRead += loader.getSize();
    if (bytesRead > MAX_READ_BYTES) {
      throw new IOException("the manifests use more than " + MAX_READ_BYTES + " bytes of files");
    }
    try (InputStream in = loader.openStream()) {
      return in.readNBytes(maxBytes);
    }
  }

  private Entry find(String path) throws IOException {
    Deque<String> remaining = new ArrayDeque<>(List.of(path.split("/")));
    Deque<Entry> parents =
        new ArrayDeque<>(List.of(new Entry(FileMode.TYPE_TREE, commit.getTree(), "")));
    int links = 0;
    while (!remaining.isEmpty()) {
      String name = remaining.removeFirst();
      if (name.equals("..")) {
        parents.removeLast();
        if (parents.isEmpty()) {
          throw outside();
        }
      } else if (!name.isEmpty() && !name.equals(".")) {
        Entry entry =
            child(parents.getLast(), name).orElseThrow(() -> new NoSuchFileException(path));
        if (entry.type() == FileMode.TYPE_GITLINK) {
          throw new IOException(
              entry.path() + " is a submodule, which is not supported; commit its files instead");
        } else if (entry.type() != FileMode.TYPE_SYMLINK) {
          parents.addLast(entry);
        } else if (++links > MAX_LINKS) {
          throw new IOException("too many levels of symbolic links");
        } else {
          String target = new String(read(entry.id(), MAX_PATH_BYTES), StandardCharsets.UTF_8);
          if (target.startsWith("/")) {
            throw outside();
          }
          List.of(target.split("/")).reversed().forEach(remaining::addFirst);
        }
      }
    }
    return parents.getLast();
  }

  private Optional<Entry> child(Entry parent, String name) throws IOException {
    if (parent.type() != FileMode.TYPE_TREE) {
      return Optional.empty();
    }
    String path = parent.path().isEmpty() ? name : parent.path() + "/" + name;
    try (TreeWalk walk = TreeWalk.forPath(repository, name, parent.id())) {
      return Optional.ofNullable(walk)
          .map(found -> new Entry(found.getRawMode(0), found.getObjectId(0), path));
    }
  }

  static IOException outside() {
    return new IOException("it is outside the repository");
  }

  /**
   * Reports each signing key as its own user, because JGit can read the allowed keys only from a
   * file. The caller compares the key of a valid signature with those of its source.
   */
  private static final class AnySigningKey implements SigningKeyDatabase {
    @Override
    public boolean isRevoked(Repository repository, GpgConfig config, PublicKey key) {
      return false;
    }

    @Override
    public String isAllowed(
        Repository repository,
        GpgConfig config,
        PublicKey key,
        String namespace,
        PersonIdent signer) {
      return PublicKeyEntry.toString(key).split(" ")[1];
    }
  }
}
