package dev.skep.manifests.kinds;

/** Controls how much of an apply set is read. */
enum ReadScope {
  /** Reads the complete documents and all files that they reference. */
  ALL,
  /** Reads only which resources are defined, without their contents. */
  NAMES
}
