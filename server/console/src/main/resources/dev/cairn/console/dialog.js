// Modal dialogs. None closes, and the page is not left, without a question if it has typed text or a running change.

import { bar, fill, h, heading, meter, muted, problem } from "./dom.js";
import { count } from "./format.js";
import { button, form } from "./forms.js";

/** The fields whose text would be missed. The editor of values sends the event "input" too. */
const TYPED = ".editor, input[name]:not([type=checkbox], [type=file], [name=confirmation], .login *)";

/** These decide what the dialog does, so they stand beside its button, however long the content is. */
const CHOICES = "label:has(> input[type=checkbox][name]:not([name=escapes], [name=hex]))";

/** The lowest first. */
const stack = [];

export class Dialog {
  /** Set while a change runs. Cancel then aborts it, and does not close the dialog. */
  running = null;

  #isEdited = false;
  #report = h("div");
  #question = h("div");
  #closing = new AbortController();
  #result = Promise.withResolvers();
  #fields;
  #choices;
  #element;

  /** Without a verb it only shows the content. */
  constructor(title, verb, content, onSubmit) {
    this.#fields = h("fieldset", {}, content);
    this.#choices = h("fieldset", {}, [...this.#fields.querySelectorAll(CHOICES)]);
    const layout = (submit) => [
      heading(title),
      this.#fields,
      h("footer", {}, [
        this.#choices,
        this.#report,
        this.#question,
        bar(
          verb && submit,
          button(verb ? "Cancel" : "Close", () => this.#cancel()),
        ),
      ]),
    ];
    const submit = (values) => {
      fill(this.#question);
      this.report();
      return onSubmit(values);
    };
    const oninput = ({ target }) => {
      this.#isEdited ||= target.matches(TYPED);
    };
    this.#element = h(
      "dialog",
      { ariaLabel: title, closedBy: "none", oninput, onclose: () => this.close(false) },
      form(verb, layout, submit, (error) => this.report(problem(error))),
    );
    // A browser closes a dialog at the second Escape, whatever its event "cancel" says.
    const onKey = (event) => {
      if (event.key === "Escape" && !event.defaultPrevented && stack.at(-1) === this) {
        event.preventDefault();
        this.#cancel();
      }
    };
    // The second click of a double click, or a key that is held down, was meant for what has opened this dialog.
    const ignoreEcho = (event) => {
      if ((event.detail > 1 || (event.repeat && event.key === "Enter")) && event.target.closest("button, input")) {
        event.preventDefault();
        event.stopPropagation();
      }
    };
    this.#element.addEventListener("click", ignoreEcho, true);
    this.#element.addEventListener("keydown", ignoreEcho, true);
    addEventListener("keydown", onKey, { signal: this.signal });
    stack.push(this);
    document.body.append(this.#element);
    this.#element.showModal();
  }

  /** Aborts when the dialog closes. */
  get signal() {
    return this.#closing.signal;
  }

  /** Resolves to the argument of close(). */
  get closed() {
    return this.#result.promise;
  }

  get isInUse() {
    return this.#isEdited || this.running !== null;
  }

  report(...content) {
    fill(this.#report, content);
  }

  progress(done, total) {
    this.report(muted(meter(done, total, "Progress", "share"), ` ${count(done)} of ${count(total)}`));
  }

  /** From now on, the fields cannot be changed and have no values. */
  lock() {
    this.#fields.disabled = this.#choices.disabled = true;
  }

  close(result) {
    if (!this.signal.aborted) {
      this.#closing.abort();
      stack.splice(stack.indexOf(this), 1);
      this.#element.close();
      this.#element.remove();
      this.#result.resolve(result);
    }
  }

  remind(...content) {
    fill(this.#question, h("div", { className: "callout", role: "alert" }, content));
  }

  #cancel() {
    if (this.running) {
      this.running.abort();
    } else if (this.#isEdited) {
      const keep = button("Keep editing", () => fill(this.#question));
      this.remind(
        "Discard what you have typed?",
        bar(
          keep,
          button("Discard", () => this.close(false)),
        ),
      );
      keep.focus();
    } else {
      this.close(false);
    }
  }
}

/**
 * A dialog that changes nothing by itself. It stays open, with its input, while `action(values, dialog)` fails or
 * returns false. Resolves to what the action has returned, or to false if the user cancels.
 */
export function ask(title, verb, content, action) {
  const dialog = new Dialog(title, verb, content, async (values) => {
    const result = (await action(values, dialog)) ?? true;
    if (result !== false) {
      dialog.close(result);
    }
  });
  return dialog.closed;
}

/** Closes all dialogs, unless one is in use. Returns whether it did. */
export function closeAll() {
  if (stack.some((dialog) => dialog.isInUse)) {
    stack.at(-1).remind("Finish or cancel this before you leave the page.");
    return false;
  }
  stack.toReversed().forEach((dialog) => dialog.close(false));
  return true;
}

export function guardUnload(event) {
  if (stack.some((dialog) => dialog.isInUse)) {
    event.preventDefault();
  }
}
