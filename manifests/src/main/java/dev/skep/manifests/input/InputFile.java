package dev.skep.manifests.input;

import dev.skep.api.wire.json.Mapping;

/** One of the files that make up a stack, either as text or already parsed. */
public sealed interface InputFile permits Source, InputFile.Parsed {
  /** Returns the file name that source positions use. */
  String name();

  /** A file that has already been parsed as part of a larger document. */
  record Parsed(Mapping tree) implements InputFile {
    @Override
    public String name() {
      return tree.position().file();
    }
  }
}
