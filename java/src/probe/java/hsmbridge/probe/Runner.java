package hsmbridge.probe;

import java.security.Provider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs checks on a cluster, one at a time, and removes their keys. */
final class Runner {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String CONTROL_FAILED = "its control has failed";

  private final Api api;
  private final Provider provider;
  private final String prefix;
  private final Duration pause;
  private final List<String> left = new ArrayList<>();
  private int started;

  /** Completes with the reason why no further check may run. */
  private final CompletableFuture<String> ending = new CompletableFuture<>();

  /** {@code prefix} begins all labels and IDs. */
  Runner(Api api, Provider provider, String prefix, Duration pause) {
    this.api = api;
    this.provider = provider;
    this.prefix = prefix;
    this.pause = pause;
  }

  /** Stops the probe if the user has keys, or if that cannot be found out. */
  void requireUserWithoutKeys() throws Stop, InterruptedException {
    Hsm hsm = new Hsm(api, provider, new OwnKeys(prefix, false));
    try {
      if (inTime(hsm::hasKeys)) {
        throw new Stop(
            "This user has keys, so nothing was run. Leave out --persistent-keys, or log in as a"
                + " crypto user who has none.");
      }
    } catch (NotSettled e) {
      throw new Stop(
          "Nothing was run, because the probe cannot tell whether this user has keys: "
              + e.getMessage()
              + "\nLeave out --persistent-keys.");
    }
  }

  /** Lets the current check finish, and runs no other. */
  void end(String reason) {
    ending.complete(reason);
  }

  /** Returns the reason why no further check runs, if there is one. */
  Optional<String> ending() {
    return Optional.ofNullable(ending.getNow(null));
  }

  /** Returns a line for each key that could not be removed. */
  List<String> left() {
    return left;
  }

  /** Runs a check, and removes its keys. */
  Answer run(NamedCheck check) throws InterruptedException {
    String reason =
        ending.copy().completeOnTimeout(null, pause.toMillis(), TimeUnit.MILLISECONDS).join();
    if (reason != null) {
      return Answer.notSettled(check, new NotSettled("not run, because " + reason));
    }

    started++;
    OwnKeys keys = new OwnKeys(prefix + started + "-", check.fact().persistent());
    Answer answer;
    try {
      answer = inTime(() -> answerAndRemove(check, new Hsm(api, provider, keys)));
    } catch (NotSettled e) {
      answer = Answer.notSettled(check, e);
    }

    left.addAll(keys.left());
    if (!left.isEmpty()) {
      end("a key could not be removed");
    }
    if (NotSettled.isBusy(answer.text())) {
      end("the cluster is busy");
    }
    if (answer.seen().startsWith(CONTROL_FAILED) && NotSettled.isDisconnected(answer.text())) {
      end("the connection is lost");
    }
    return answer;
  }

  private static Answer answerAndRemove(NamedCheck check, Hsm hsm) throws NotSettled {
    try {
      return confirmedAnswer(check, hsm);
    } finally {
      hsm.removeKeys();
    }
  }

  /**
   * A lost HSM or a full one throws the same exceptions as a rule. So a refusal counts only if it
   * comes again after a second control, which also needs room beside the keys of the first.
   */
  private static Answer confirmedAnswer(NamedCheck check, Hsm hsm) throws NotSettled {
    Answer first = answer(check, hsm);
    if (first.kind() != Answer.Kind.REFUSAL) {
      return first;
    }

    Answer second = answer(check, hsm);
    if (!second.seen().equals(first.seen())) {
      throw new NotSettled("first " + first.seen() + ", then " + second.seen());
    }
    return second;
  }

  private static Answer answer(NamedCheck check, Hsm hsm) throws NotSettled {
    Trial trial;
    try {
      trial = check.check().control(hsm);
    } catch (Skipped e) {
      return Answer.skipped(check, e.getMessage());
    } catch (Exception | LinkageError e) {
      throw new NotSettled(CONTROL_FAILED, e);
    }

    try {
      return Answer.value(check, trial.run());
    } catch (Exception | LinkageError e) {
      NotSettled.requireRefusal(e);
      return Answer.refusal(check, e);
    }
  }

  /** Runs work in a thread that can be left behind, because nothing interrupts a native call. */
  private <T> T inTime(Callable<T> work) throws NotSettled, InterruptedException {
    FutureTask<T> task = new FutureTask<>(work);
    Thread thread = new Thread(task, "check");
    thread.setDaemon(true);
    thread.start();

    try {
      return task.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      end("the cluster does not answer");
      throw new NotSettled("no answer in " + PATIENCE.toSeconds() + " seconds");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof NotSettled reason) {
        throw reason;
      }
      throw new NotSettled("a call has failed", e.getCause());
    }
  }
}
