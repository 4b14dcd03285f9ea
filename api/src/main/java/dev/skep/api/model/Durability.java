package dev.skep.api.model;

/** The guarantee for the files of a writable mount when its task is replaced. */
public enum Durability {
  /** The files exist on one node, and the next task must get them. */
  KEPT,
  /** The files are the same on every node, as on a network file system. */
  SHARED,
  /** The service can continue without the files, as with a cache. */
  DISPOSABLE
}
