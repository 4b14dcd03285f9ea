package dev.skep.agent.runtime;

import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.StoredVolume;
import java.util.List;
import java.util.Optional;

/**
 * The named local volumes of one container engine. Calls block, and an interrupt cancels them.
 *
 * <p>A volume that receives a copy of another volume is <em>incomplete</em> from {@link
 * #createCopy} until {@link #markComplete}. The mark is stored on the engine, so it survives
 * crashes. The node reports an incomplete volume separately, and starts no task on it.
 */
public interface VolumeStore extends AutoCloseable {
  /**
   * Begins the name of the volume that has the files of a handover while no volume has their name.
   * Nodes do not report such a volume, as with the marker of an incomplete copy.
   */
  String PARKED_PREFIX = "skep-incomplete-previous-";

  /**
   * The disk usage of a volume.
   *
   * @param name the volume's name
   * @param bytes the total size of its files, or a negative number if the engine cannot measure it
   * @param incomplete whether the volume is an incomplete copy
   */
  record VolumeSize(String name, long bytes, boolean incomplete) {}

  /** Returns the volume with the given name, or empty if it does not exist. */
  Optional<StoredVolume> inspect(String name) throws RuntimeFailure;

  /** Returns the stamp of a volume, or empty if it has none or does not exist. */
  Optional<VolumeStamp> stamp(String name) throws RuntimeFailure;

  /** Measures all named local volumes. The engine visits every file, which can take seconds. */
  List<VolumeSize> measure() throws RuntimeFailure;

  /**
   * Returns the IDs of all containers that refer to a volume, including stopped ones and helpers.
   */
  List<String> references(String name) throws RuntimeFailure;

  /** Returns the names of the running containers that mount a volume and can use its files. */
  List<String> runningContainers(String name) throws RuntimeFailure;

  /**
   * Returns the names of the containers that mount a volume and that skep did not create.
   *
   * @param includeStopped whether to include those that are not running
   */
  List<String> standaloneContainers(String name, boolean includeStopped) throws RuntimeFailure;

  /** Returns the names of the running task containers that mount a volume with write access. */
  List<String> writingTasks(String name) throws RuntimeFailure;

  /**
   * Deletes a volume, if it exists, along with the stopped task containers that refer to it. It
   * does so even if the volume is protected from a prune.
   *
   * @throws RuntimeFailure.Rejected if any other container refers to it; nothing is deleted then
   */
  void remove(String name) throws RuntimeFailure;

  /**
   * Deletes a volume as {@link #remove} does, but not one that has taken its place.
   *
   * @throws RuntimeFailure.Rejected also unless the volume {@linkplain
   *     StoredVolume#isUnchangedSince is unchanged} since it was observed
   */
  void removeIfUnchanged(StoredVolume observed) throws RuntimeFailure;

  /**
   * Creates an empty, incomplete volume with the name, labels and options of another volume. A
   * volume prune deletes neither the volume nor its mark until it is complete.
   *
   * @param copy a unique ID that consists of letters, digits and hyphens
   * @throws RuntimeFailure.Rejected if a volume with that name already exists
   */
  void createCopy(StoredVolume original, String copy) throws RuntimeFailure;

  /**
   * Creates an empty volume with the name, labels and options of a template, unless it exists, and
   * {@linkplain #protect protects} it. It does not get the label of a copy.
   */
  void createProtected(StoredVolume template) throws RuntimeFailure;

  /** Keeps a prune from deleting an existing volume, until {@link #remove} deletes it. */
  void protect(String name) throws RuntimeFailure;

  /** Marks the volume that was created with the given copy ID as complete. */
  void markComplete(String copy) throws RuntimeFailure;

  /**
   * Undoes {@link #markComplete} for a copy that has never been bound.
   *
   * @return false, without a change, unless the volume has that copy ID, no stamp, and no running
   *     container
   */
  boolean markIncomplete(String name, String copy) throws RuntimeFailure;

  /** Returns the runner for commands that work on these volumes. It shares this connection. */
  ContainerRunner containers() throws RuntimeFailure;

  /** Closes the connections to the engine. */
  @Override
  void close();
}
