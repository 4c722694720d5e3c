// Runs every change: its review, its progress, a Cancel that stops it, and its outcome. The outcome is "done" only after
// an answer that says so, and "not done" only if no write of the dialog has gone without an answer.

import { call, session } from "./api.js";
import { ask, Dialog } from "./dialog.js";
import { data, h, muted, notify, prose } from "./dom.js";
import { field, warnings } from "./forms.js";
import { reloadAll } from "./live.js";

export const NOT_DONE = "Not done";
export const PARTLY_DONE = "Partly done";
export const UNKNOWN = "Outcome unknown";

/** A write cannot be called back, so Cancel waits this long for its answer. */
const GRACE_MILLIS = 3000;

/** One attempt at a change. It sends every write on which the outcome depends. */
class Job {
  hasSent = false;
  isInDoubt = false;

  #stopping = new AbortController();
  #givingUp = new AbortController();
  #dialog;
  #shown;

  /** `shown` has the warnings of the dialog's earlier attempts. */
  constructor(dialog, shown) {
    this.#dialog = dialog;
    this.#shown = shown;
  }

  /** Aborts when the user cancels. */
  get signal() {
    return this.#stopping.signal;
  }

  abort() {
    this.#stopping.abort(new Error("You have cancelled."));
    setTimeout(() => this.#givingUp.abort(new Error("You have cancelled before the answer came.")), GRACE_MILLIS);
  }

  /**
   * As call(). An error has `isInDoubt` if the write may have taken effect, or still may. A full store reports an error
   * even for a write that it has made; `ifMade()` then reads, and returns a response if it finds the write.
   */
  async write(path, request, ifMade) {
    this.signal.throwIfAborted();
    this.hasSent = true;
    try {
      return await call(path, request, this.#givingUp.signal);
    } catch (error) {
      if (error.isFull && ifMade) {
        try {
          const response = await ifMade();
          if (response) {
            return response;
          }
          error.isRefusal = true;
        } catch {
          // Without the read, the write stays in doubt.
        }
      }
      this.isInDoubt ||= !error.isRefusal;
      throw Object.assign(error, { isInDoubt: !error.isRefusal });
    }
  }

  /** Ends the attempt with a warning that the review has lacked. The next attempt begins only if the user accepts. */
  warn(text) {
    if (!this.#shown.has(text)) {
      this.#shown.add(text);
      throw Object.assign(new Error("Read this first."), { details: warnings([text], "Do it anyway") });
    }
  }

  /** A later attempt continues this one, so the user's choices are locked. */
  progress(done, total) {
    this.#dialog.lock();
    this.#dialog.progress(done, total);
  }
}

/**
 * Shows the review, and calls `run(values, job)` each time the user confirms it, until that succeeds. `run` may return a
 * text, or {text, details} for a result that should stay on the screen. Its errors may have an `outcome`, `counts` and
 * `details`.
 * Resolves to whether the change was done.
 */
export async function change(title, verb, content, run) {
  const jobs = [];
  const shown = new Set();
  let result;
  let failure;
  const attempt = async (values) => {
    jobs.push((dialog.running = new Job(dialog, shown)));
    dialog.report(muted("Waiting for the member…"));
    try {
      result = await run(values, dialog.running);
      dialog.close(true);
    } catch (error) {
      failure = describe(error, jobs, verb);
      const text = h(
        "p",
        { className: "error", role: "alert" },
        h("b", {}, failure.outcome, ". "),
        prose(failure.text),
      );
      dialog.report(text, error.details);
      dialog.running = null;
      // The outcome stays on the screen if the user does not log in again.
      if (error.needsLogin && (await session.logIn())) {
        await attempt(values);
      }
    } finally {
      dialog.running = null;
    }
  };
  const dialog = new Dialog(title, verb, content, attempt);
  const isDone = await dialog.closed;
  if (jobs.some((job) => job.hasSent)) {
    reloadAll();
  }
  if (isDone && result?.details) {
    ask(title, null, [h("p", {}, result.text), result.details]);
  } else if (isDone) {
    notify(typeof result === "string" ? result : (result?.text ?? `${title}: done.`));
  } else if (failure && failure.outcome !== NOT_DONE) {
    notify(`${title}: ${failure.outcome.toLowerCase()}. ${failure.counts ?? ""}`, "error");
  }
  return isDone;
}

function describe(error, jobs, verb) {
  const reason = error.message.replace(/[^.]$/, "$&.");
  if (error.outcome) {
    return { outcome: error.outcome, text: reason, counts: error.counts };
  }
  if (error.isInDoubt) {
    return {
      outcome: UNKNOWN,
      text: `${reason} The change may have been made, or still be. Press ${verb} to find out.`,
    };
  }
  return jobs.some((job) => job.isInDoubt)
    ? {
        outcome: UNKNOWN,
        text: `An earlier attempt got no answer, and may have been made. This one was not: ${reason}`,
      }
    : { outcome: NOT_DONE, text: reason };
}

/** As change(), but the user has to type a word first. */
export const guardedChange = (title, verb, word, content, run) =>
  change(title, verb, [content, field(["Type ", data(word), " to confirm"], "confirmation")], (values, job) => {
    if (values.confirmation !== word) {
      throw new Error("The confirmation does not match.");
    }
    return run(values, job);
  });
