package dev.skep.server.leader.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.util.AtomicFile;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.LayerStoreView;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's layer store. It has one file for each blob and one for each image, and an index in
 * memory, which it loads on first use.
 *
 * <p>A blob is deleted only if no image refers to it and no client has a lease on it. One lock
 * covers that decision, the leases and the commits, so a commit either finds all its blobs or
 * fails.
 */
public final class FileLayerStore implements LayerStore {
  /** How long a blob is kept for a push that has not ended. */
  static final Duration LEASE = Duration.ofHours(1);

  /** Interval at which each blob is read again to detect corruption. */
  static final Duration VERIFY_INTERVAL = Duration.ofDays(1);

  /** Limits the index to a few megabytes, like {@link #MAX_REFERENCES}. */
  private static final int MAX_BLOBS = 16_384;

  /** Maximum total of the images' layers, plus {@link #REFERENCES_PER_IMAGE} for each image. */
  private static final int MAX_REFERENCES = 100_000;

  private static final int REFERENCES_PER_IMAGE = 10;

  /** Bytes after which a round of verification ends, so that it does not occupy the disk. */
  private static final long VERIFY_BYTES = 1L << 30;

  /**
   * Bytes between checks of the free space. They are also flushed, because a large backlog would
   * delay the writes of the Raft log.
   */
  private static final long STEP_BYTES = 8L << 20;

  /** Limits the decompressed size of a blob to this multiple of the free space. */
  private static final int MAX_EXPANSION = 4;

  /** A modification time that matches no file. */
  private static final FileTime UNVERIFIED = FileTime.fromMillis(Long.MIN_VALUE);

  private static final Logger LOG = LoggerFactory.getLogger(FileLayerStore.class);

  private final LayerFiles files;
  private final Supplier<ImageSpaceView> space;
  private final BooleanSupplier leaving;
  private final LongSupplier nanoTime;
  private final Executor background;
  private final AtomicBoolean verifying = new AtomicBoolean();
  private final Map<String, StoredBlob> blobs = new HashMap<>();
  private final Map<String, Image> images = new HashMap<>();
  private final Set<Upload> uploads = new HashSet<>();
  private boolean loaded;
  private volatile boolean used;
  private volatile Runnable onFirstUse = () -> {};

  /** The index entry of a blob. The store's lock guards it. */
  private static final class StoredBlob {
    final Blob blob;

    /** The start of each client's lease. */
    final Map<String, Long> leases = new HashMap<>();

    /** The modification time with which the file was written, loaded or verified. */
    FileTime modified;

    long verifiedAt;

    /** The client that wrote the blob within the last {@link #LEASE}, if any. */
    @Nullable String writer;

    long writtenAt;

    StoredBlob(Blob blob, FileTime modified, long verifiedAt) {
      this.blob = blob;
      this.modified = modified;
      this.verifiedAt = verifiedAt;
    }
  }

  /**
   * Creates a store without touching its files.
   *
   * @param root the directory, which is created on first use
   * @param space measures the disk of that directory
   * @param leaving tests whether this node is about to leave the cluster; it must not block
   * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
   * @param background runs the periodic verification
   */
  public FileLayerStore(
      Path root,
      Supplier<ImageSpaceView> space,
      BooleanSupplier leaving,
      LongSupplier nanoTime,
      Executor background) {
    this.files = new LayerFiles(root);
    this.space = space;
    this.leaving = leaving;
    this.nanoTime = nanoTime;
    this.background = background;
    this.used = Files.isDirectory(root);
  }

  /** Returns the total size of the stored layers and configurations, in bytes. May block. */
  public synchronized long sizeBytes() throws IOException {
    load();
    return blobs.values().stream().mapToLong(stored -> stored.blob.bytes()).sum();
  }

  /** Returns whether this node has seen a push or maintenance, even if it stores nothing. */
  boolean isUsed() {
    return used;
  }

  /** Sets the action that runs when {@link #isUsed} becomes true. It must not block. */
  void onFirstUse(Runnable action) {
    onFirstUse = action;
  }

  @Override
  public synchronized LayerStoreView query(LayerQuery query) throws IOException {
    load();
    Set<String> digests = new LinkedHashSet<>(query.all() ? blobs.keySet() : query.digests());
    List<Image> selected = new ArrayList<>();
    for (Image image : List.copyOf(images.values())) {
      if ((query.all() || digests.contains(image.config())) && isRecorded(image)) {
        selected.add(image);
      }
    }
    selected.forEach(image -> digests.addAll(image.digests()));
    List<Blob> found = new ArrayList<>();
    for (String digest : digests) {
      @Nullable StoredBlob stored = findIntact(digest);
      if (stored != null) {
        found.add(stored.blob);
        if (query.keep()) {
          stored.leases.put(query.client(), nanoTime.getAsLong());
        } else if (query.release()) {
          stored.leases.remove(query.client());
        }
      }
    }
    if (query.keep()) {
      createDirectories();
    }
    ImageSpaceView free = space.get();
    return new LayerStoreView(
        room(new Client(query.client(), query.administrator()), free),
        free.spareBytes(),
        found,
        selected,
        leaving.getAsBoolean());
  }

  @Override
  public synchronized InputStream read(String digest) throws IOException {
    load();
    @Nullable StoredBlob stored = findIntact(digest);
    if (stored == null) {
      throw new IOException("the node no longer has the layer");
    }
    return Files.newInputStream(files.of(stored.blob));
  }

  @Override
  public Blob write(String digest, Client client, InputStream content) throws IOException {
    long maxUnpacked =
        Math.min(space.get().maxBytes(), LayerStoreView.MAX_LAYER_BYTES) * MAX_EXPANSION;
    return write(
        client,
        file ->
            BlobVerifier.copy(digest, content, file, OutputStream.nullOutputStream(), maxUnpacked));
  }

  /** Writes a blob's file, and returns its description only if the content is verified. */
  @FunctionalInterface
  interface BlobWriter {
    Blob write(OutputStream file) throws IOException;
  }

  /** Stores a blob that the writer verifies. */
  Blob write(Client client, BlobWriter writer) throws IOException {
    try (Upload upload = startUpload(client)) {
      Blob blob = writer.write(upload);
      upload.channel.force(true);
      return add(blob, upload);
    }
  }

  private synchronized Upload startUpload(Client client) throws IOException {
    load();
    createDirectories();
    Upload upload = new Upload(client, files.newUpload());
    uploads.add(upload);
    return upload;
  }

  private synchronized Blob add(Blob blob, Upload upload) throws IOException {
    long now = nanoTime.getAsLong();
    @Nullable StoredBlob stored = findIntact(blob.digest());
    if (stored == null) {
      @Nullable StoredBlob modified = blobs.get(blob.digest());
      if (modified != null) {
        delete(modified);
      }
      AtomicFile.rename(upload.file, files.of(blob));
      stored = new StoredBlob(blob, Files.getLastModifiedTime(files.of(blob)), now);
      stored.writer = upload.client.name();
      stored.writtenAt = now;
      blobs.put(blob.digest(), stored);
    }
    uploads.remove(upload);
    stored.leases.put(upload.client.name(), now);
    return stored.blob;
  }

  @Override
  public synchronized void commit(Image image, Client client) throws IOException {
    if (leaving.getAsBoolean()) {
      throw new IOException("the node is leaving the cluster");
    }
    load();
    List<StoredBlob> needed = new ArrayList<>();
    for (String digest : image.digests()) {
      @Nullable StoredBlob stored = findIntact(digest);
      if (stored == null) {
        throw new IOException("the node no longer has layer " + abbreviate(digest));
      }
      needed.add(stored);
    }
    @Nullable Image previous = images.get(image.name());
    Image record = image;
    if (previous != null) {
      // A removal that was decided before this commit must not match the new record.
      Instant next = previous.pushedAt().plusMillis(1);
      record =
          new Image(
              image.name(),
              image.layers(),
              next.isAfter(image.pushedAt()) ? next : image.pushedAt(),
              Stream.concat(previous.pushedBy().stream(), image.pushedBy().stream()).toList());
    } else if (references(_ -> true) + references(it -> isCharged(it, client)) >= MAX_REFERENCES) {
      throw new IOException("the node stores too many images");
    } else if (image.pushedBy().isEmpty()) {
      // A service uses blobs that were uploaded without a push. They still count for their clients.
      List<String> clients =
          needed.getFirst().leases.keySet().stream()
              .filter(name -> !name.equals(Client.CLUSTER.name()))
              .toList();
      record = new Image(image.name(), image.layers(), image.pushedAt(), clients);
    }
    createDirectories();
    AtomicFile.write(files.of(record), ApiCodec.encode(record).getBytes(UTF_8));
    images.put(record.name(), record);
    needed.forEach(stored -> stored.leases.remove(client.name()));
  }

  @Override
  public synchronized void remove(Image image) throws IOException {
    load();
    @Nullable Image current = images.get(image.name());
    if (current != null && current.pushedAt().equals(image.pushedAt())) {
      Files.deleteIfExists(files.of(current));
      AtomicFile.syncParent(files.of(current));
      images.remove(image.name());
      deleteUnused();
    }
  }

  private void deleteUnused() throws IOException {
    Set<String> referenced = digestsOf(_ -> true);
    for (StoredBlob stored : List.copyOf(blobs.values())) {
      stored.leases.values().removeIf(start -> hasPassed(LEASE, start));
      if (stored.leases.isEmpty() && !referenced.contains(stored.blob.digest())) {
        delete(stored);
      }
    }
  }

  @Override
  public void maintain() throws IOException {
    List<StoredBlob> due = new ArrayList<>();
    synchronized (this) {
      load();
      createDirectories();
      deleteUnused();
      long bytes = 0;
      for (StoredBlob stored : List.copyOf(blobs.values())) {
        if (findIntact(stored.blob.digest()) == null) {
          due.addFirst(stored);
        } else if (bytes < VERIFY_BYTES && hasPassed(VERIFY_INTERVAL, stored.verifiedAt)) {
          due.add(stored);
          bytes += stored.blob.bytes();
        }
      }
    }
    if (!due.isEmpty() && verifying.compareAndSet(false, true)) {
      background.execute(() -> verifyAll(due));
    }
  }

  private void verifyAll(List<StoredBlob> due) {
    try {
      for (StoredBlob stored : due) {
        try {
          verify(stored.blob.digest());
        } catch (IOException e) {
          LOG.warn("cannot verify layer {}: {}", stored.blob.digest(), e.toString());
        }
      }
    } finally {
      verifying.set(false);
    }
  }

  @Override
  public void verify(String digest) throws IOException {
    StoredBlob stored;
    synchronized (this) {
      load();
      stored = blobs.get(digest);
    }
    if (stored == null) {
      return;
    }
    Path file = files.of(stored.blob);
    @Nullable FileTime verified = null;
    try (InputStream content = Files.newInputStream(file)) {
      FileTime modified = Files.getLastModifiedTime(file);
      BlobVerifier.copyStored(content, OutputStream.nullOutputStream(), stored.blob.bytes())
          .require(stored.blob);
      verified = modified;
    } catch (BlobVerifier.InvalidBlobException | NoSuchFileException e) {
      LOG.debug("layer {} is invalid: {}", digest, e.toString());
    } catch (IOException e) {
      // The error may be temporary, so the file stays until another copy replaces it.
      synchronized (this) {
        stored.modified = UNVERIFIED;
      }
      throw e;
    }
    synchronized (this) {
      if (verified != null) {
        stored.modified = verified;
        stored.verifiedAt = nanoTime.getAsLong();
      } else if (stored.equals(blobs.get(digest))) {
        LOG.warn("deleting corrupt layer {}; the leader replaces it from another node", file);
        delete(stored);
      }
    }
  }

  /** Does nothing, because the store lasts as long as the daemon. */
  @Override
  public void close() {}

  /**
   * Returns a blob unless its file was deleted, or was modified and has not been verified since.
   */
  private @Nullable StoredBlob findIntact(String digest) throws IOException {
    @Nullable StoredBlob stored = blobs.get(digest);
    if (stored == null) {
      return null;
    }
    try {
      BasicFileAttributes file =
          Files.readAttributes(files.of(stored.blob), BasicFileAttributes.class);
      if (file.size() == stored.blob.bytes() && file.lastModifiedTime().equals(stored.modified)) {
        return stored;
      } else if (!stored.modified.equals(UNVERIFIED)) {
        LOG.warn(
            "layer {} was modified and may be corrupt, so it is not used until it is verified; check the disk",
            files.of(stored.blob));
        stored.modified = UNVERIFIED;
      }
      return null;
    } catch (NoSuchFileException e) {
      LOG.warn("layer {} has disappeared; check the disk", files.of(stored.blob));
      blobs.remove(digest);
      return null;
    }
  }

  /**
   * If an image's file was deleted, keeps its blobs for a while, so that it can be recorded again.
   */
  private boolean isRecorded(Image image) {
    if (!Files.notExists(files.of(image))) {
      return true;
    }
    images.remove(image.name());
    image.digests().stream().map(blobs::get).filter(Objects::nonNull).forEach(this::keepUnclaimed);
    return false;
  }

  private void keepUnclaimed(StoredBlob stored) {
    stored.leases.put(Client.CLUSTER.name(), nanoTime.getAsLong());
  }

  private void delete(StoredBlob stored) throws IOException {
    Files.deleteIfExists(files.of(stored.blob));
    blobs.remove(stored.blob.digest());
  }

  /** Returns how many more bytes a client may store. */
  private synchronized long room(Client client, ImageSpaceView free) {
    Set<String> referenced = digestsOf(image -> isCharged(image, client));
    long ownBlobs = 0;
    long ownBytes = 0;
    long recentBytes = 0;
    for (StoredBlob stored : blobs.values()) {
      if (referenced.contains(stored.blob.digest()) || stored.leases.containsKey(client.name())) {
        ownBlobs++;
        ownBytes += stored.blob.bytes();
      }
      if (client.name().equals(stored.writer) && !hasPassed(LEASE, stored.writtenAt)) {
        recentBytes += stored.blob.bytes();
      }
    }
    for (Upload upload : uploads) {
      if (upload.client.equals(client)) {
        ownBytes += upload.written.get();
        recentBytes += upload.written.get();
      }
    }
    if (blobs.size() + (isDeployer(client) ? ownBlobs : 0) >= MAX_BLOBS) {
      return 0;
    } else if (client.administrator()) {
      return free.maxBytes();
    }
    long room = LoadBudget.optionalRoom(free, recentBytes);
    // A deployer never holds more than remains for the others.
    return Math.max(
        0, isDeployer(client) ? Math.min(room, (free.maxBytes() - ownBytes) / 2) : room);
  }

  private static boolean isDeployer(Client client) {
    return !client.administrator() && !client.equals(Client.CLUSTER);
  }

  private static boolean isCharged(Image image, Client client) {
    return isDeployer(client) && image.pushedBy().contains(client.name());
  }

  private Set<String> digestsOf(Predicate<Image> filter) {
    return images.values().stream()
        .filter(filter)
        .flatMap(image -> image.digests().stream())
        .collect(Collectors.toSet());
  }

  private int references(Predicate<Image> filter) {
    return images.values().stream()
        .filter(filter)
        .mapToInt(image -> image.layers().size() + REFERENCES_PER_IMAGE)
        .sum();
  }

  private boolean hasPassed(Duration duration, long since) {
    return nanoTime.getAsLong() - since >= duration.toNanos();
  }

  private void load() throws IOException {
    if (loaded) {
      return;
    }
    files.deleteUploads();
    files.readImages().forEach(image -> images.put(image.name(), image));
    Set<String> referenced = digestsOf(_ -> true);
    long due = nanoTime.getAsLong() - VERIFY_INTERVAL.toNanos();
    for (Blob blob : files.listBlobs()) {
      StoredBlob stored = new StoredBlob(blob, Files.getLastModifiedTime(files.of(blob)), due);
      blobs.put(blob.digest(), stored);
      if (!referenced.contains(blob.digest())) {
        // The restart may have interrupted a push.
        keepUnclaimed(stored);
      }
    }
    loaded = true;
  }

  private void createDirectories() throws IOException {
    files.createDirectories();
    if (!used) {
      used = true;
      onFirstUse.run();
    }
  }

  /** Abbreviates a digest as Docker does. */
  static String abbreviate(String digest) {
    return LayerFiles.hex(digest).substring(0, 12);
  }

  /** A temporary file that cannot grow beyond its client's space. Closing it deletes the file. */
  private final class Upload extends OutputStream {
    final Client client;
    final Path file;
    final FileChannel channel;
    final AtomicLong written = new AtomicLong();
    private long allowance;

    Upload(Client client, Path file) throws IOException {
      this.client = client;
      this.file = file;
      this.channel =
          FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] content, int offset, int length) throws IOException {
      if (length > allowance) {
        if (written.get() > 0) {
          channel.force(false);
        }
        long room = room(client, space.get());
        if (length > room) {
          throw new LoadBudget.NoSpaceException(length, room);
        }
        allowance = Math.min(room, STEP_BYTES);
      }
      ByteBuffer buffer = ByteBuffer.wrap(content, offset, length);
      while (buffer.hasRemaining()) {
        channel.write(buffer);
      }
      allowance -= length;
      written.addAndGet(length);
    }

    @Override
    public void close() throws IOException {
      synchronized (FileLayerStore.this) {
        uploads.remove(this);
      }
      channel.close();
      Files.deleteIfExists(file);
    }
  }
}
