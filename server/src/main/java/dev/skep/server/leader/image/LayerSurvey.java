package dev.skep.server.leader.image;

import dev.skep.api.model.Node;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.LayerStoreView;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The responses of the nodes' layer stores to one query.
 *
 * @param replies in a stable order that starts with the managers
 * @param unreachable the nodes that were asked and did not respond
 */
record LayerSurvey(List<Reply> replies, List<Node> unreachable) {
  /** One node's response. */
  record Reply(Node node, LayerStoreView view, Map<String, Blob> blobs, Map<String, Image> images) {
    Reply(Node node, LayerStoreView view) {
      this(
          node,
          view,
          view.blobs().stream()
              .collect(Collectors.toMap(Blob::digest, it -> it, (first, _) -> first)),
          view.images().stream()
              .collect(Collectors.toMap(Image::name, it -> it, (first, _) -> first)));
    }

    String name() {
      return node.meta().name();
    }

    boolean isManager() {
      return node.manager() != null;
    }

    /** Returns whether the node may be removed without a further check of its images. */
    boolean mayLeave() {
      return view.leaving() || node.isDrainedWorker();
    }

    /** Returns how many more bytes the client may store without causing disk pressure. */
    long comfortableRoom() {
      return Math.min(view.roomBytes(), view.spareBytes());
    }

    boolean hasAll(List<String> digests) {
      return blobs.keySet().containsAll(digests);
    }

    Optional<Image> image(String name) {
      return Optional.ofNullable(images.get(name));
    }
  }

  /** Returns the part of this survey that comes from the selected nodes. */
  LayerSurvey filter(Predicate<Reply> filter) {
    return new LayerSurvey(replies.stream().filter(filter).toList(), unreachable);
  }

  /** Returns the nodes that have a blob. */
  List<Reply> sources(String digest) {
    return replies.stream().filter(reply -> reply.blobs().containsKey(digest)).toList();
  }

  /** Returns a blob as the first node that has it describes it. */
  Optional<Blob> blob(String digest) {
    return sources(digest).stream().map(reply -> reply.blobs().get(digest)).findFirst();
  }

  /** Returns the distinct blobs that no node has. */
  List<String> missing(List<String> digests) {
    return digests.stream().distinct().filter(digest -> sources(digest).isEmpty()).toList();
  }

  /** Returns the records of an image. */
  List<Image> records(String name) {
    return replies.stream().flatMap(reply -> reply.image(name).stream()).toList();
  }

  /** Returns the nodes that have the record and all blobs of an image, and are not leaving. */
  List<Reply> holders(String name) {
    return replies.stream()
        .filter(reply -> !reply.view().leaving())
        .filter(
            reply -> reply.image(name).filter(image -> reply.hasAll(image.digests())).isPresent())
        .toList();
  }

  /** Returns whether the nodes together have all blobs of an image, under any name. */
  boolean isAvailable(PushedImage image) {
    return replies.stream()
        .flatMap(reply -> reply.view().images().stream())
        .filter(record -> record.config().equals(image.configDigest()))
        .anyMatch(record -> missing(record.digests()).isEmpty());
  }

  long count(Predicate<Reply> filter) {
    return replies.stream().filter(filter).count();
  }
}
