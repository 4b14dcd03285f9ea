package dev.skep.simulation;

import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A simulated Git repository with one branch, whose commits each define two stacks. */
final class SimRepository {
  static final List<String> STACKS = List.of("shop", "blog");

  /** An image whose containers never start. */
  static final String CRASHING_IMAGE = "app:crashing";

  /** An image that runs, but makes the service with {@link #CLIENT_IMAGE} crash. */
  static final String INCOMPATIBLE_IMAGE = "app:incompatible";

  /** An image whose failed update is paused instead of being rolled back. */
  static final String PAUSING_IMAGE = "app:pausing";

  /** The image of a second service in the first stack, which no commit changes. */
  static final String CLIENT_IMAGE = "client:1";

  private final SimRandom random;

  /** Every commit that the branch has pointed to, oldest first. */
  private final List<Content> heads = new ArrayList<>();

  /**
   * The content of a commit.
   *
   * @param images the image of the web service in each of the {@link #STACKS}
   * @param valid false if both stacks publish the same port, which admission rejects
   */
  record Content(String id, List<String> images, boolean valid) {
    String digest() {
      return images + " " + valid;
    }

    List<DesiredStack> stacks() {
      return List.of(stack(0), stack(1));
    }

    private DesiredStack stack(int index) {
      String name = STACKS.get(index);
      ServiceSpec spec =
          SpecModifier.applyAll(
              Samples.spec(service(name), 2),
              SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, name)),
              SpecModifier.image(images.get(index)),
              SpecModifier.onFailure(
                  images.get(index).equals(PAUSING_IMAGE)
                      ? UpdatePolicy.FailureAction.PAUSE
                      : UpdatePolicy.FailureAction.ROLLBACK,
                  0),
              valid ? SpecModifier.ports() : SpecModifier.ports(SpecModifier.ingressPort(80, 80)));
      ServiceSpec client =
          SpecModifier.applyAll(
              Samples.spec(name + "_client", 1),
              SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, name)),
              SpecModifier.image(CLIENT_IMAGE));
      List<ServiceSpec> services = index == 0 ? List.of(spec, client) : List.of(spec);
      return new DesiredStack(name, digest(), services, List.of(), List.of(), List.of());
    }
  }

  SimRepository(SimRandom random) {
    this.random = random;
    pushWorkingCommit();
  }

  static String service(String stack) {
    return stack + "_web";
  }

  /** Returns the number of times that the branch has moved. */
  int position() {
    return heads.size() - 1;
  }

  Content head() {
    return heads.getLast();
  }

  Content commit(String id) {
    return heads.stream().filter(commit -> commit.id().equals(id)).findFirst().orElseThrow();
  }

  /**
   * Pushes a crashing, incompatible, invalid, empty or working commit, or force-pushes an earlier
   * one.
   */
  void pushAnything() {
    switch (random.below(8)) {
      case 0 -> push(List.of(newImage(), CRASHING_IMAGE), true);
      case 1 -> push(List.of(newImage(), newImage()), false);
      case 2 -> push(head().images(), head().valid());
      case 3 -> heads.add(random.pick(heads));
      case 4 -> push(List.of(newImage(), head().images().getLast()), true);
      case 5 -> pushImage(INCOMPATIBLE_IMAGE);
      default -> pushWorkingCommit();
    }
  }

  void pushWorkingCommit() {
    push(List.of(newImage(), newImage()), true);
  }

  /** Pushes a commit that gives the web service of the first stack an image. */
  void pushImage(String image) {
    push(List.of(image, newImage()), true);
  }

  private String newImage() {
    return "app:" + heads.size();
  }

  private void push(List<String> images, boolean valid) {
    heads.add(new Content(random.id().toString(), images, valid));
  }
}
