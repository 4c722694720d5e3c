// Loads, repeats, fails and recovers for all views. What it shows is current, or says that it is not.

import { fill, h, muted, problem } from "./dom.js";

/** The pause of a view that is too costly to repeat. The title shows its age. */
export const ONCE = Infinity;

const RETRY_MILLIS = 2000;
const RETRY_REFUSED_MILLIS = 15_000;

/** A view whose load takes longer than this is marked as not current. */
const PATIENCE_MILLIS = 5000;

/** A pause is this many times the quicker of the last two loads, so that an open page cannot keep a member busy. */
const REST_FACTOR = 10;

const FOCUSABLE = "a, button, input, summary, [tabindex]";
const SCROLLED = ".scroll, .tree, pre";

/** Makes all views load now. */
export const reloadAll = () => dispatchEvent(new Event("reload"));

/**
 * Returns an element that shows `draw(data, signal)` for the data of `load(isRoutine)`, and has a method reload(). It
 * draws only when the data has changed, and then aborts the signal of the previous drawing. A failure keeps the last
 * drawing, in grey. `isRoutine` is false if a user waits for the result.
 */
export function live(signal, pauseMillis, load, draw) {
  const view = new View(signal, draw);
  let isWanted = true;
  let wake = () => {};
  const reload = () => {
    isWanted = true;
    wake();
  };
  addEventListener("reload", reload, { signal });
  document.addEventListener("visibilitychange", () => pauseMillis !== ONCE && wake(), { signal });
  signal.addEventListener("abort", () => wake());

  let lastMillis = 0;
  const attempt = async (isRoutine) => {
    const startedAt = performance.now();
    const slow = setTimeout(() => view.warn("The member is slow to answer."), PATIENCE_MILLIS);
    try {
      const data = await load(isRoutine);
      const tookMillis = performance.now() - startedAt;
      const restMillis = REST_FACTOR * Math.min(lastMillis, tookMillis);
      lastMillis = tookMillis;
      return (await view.show(data, isRoutine)) ? Math.max(pauseMillis, restMillis) : RETRY_MILLIS;
    } catch (error) {
      view.fail(error);
      return error.isRefusal && !error.needsLogin ? RETRY_REFUSED_MILLIS : RETRY_MILLIS;
    } finally {
      clearTimeout(slow);
    }
  };
  const repeat = async () => {
    while (!signal.aborted) {
      const isRoutine = !isWanted;
      isWanted = false;
      let millis = RETRY_MILLIS;
      if (isRoutine && document.hidden) {
        view.warn("It was paused while the page was hidden.");
      } else {
        millis = await attempt(isRoutine);
      }
      if (!isWanted) {
        const { promise, resolve } = Promise.withResolvers();
        const timer = millis !== ONCE && setTimeout(resolve, millis);
        wake = resolve;
        await promise;
        clearTimeout(timer);
      }
    }
  };
  repeat();
  return Object.assign(view.element, { reload });
}

/** The last drawing, and the note above it. */
class View {
  note = h("div", { className: "note" });
  place = h("div", { className: "content", tabIndex: -1 }, muted("Loading…"));
  element = h("div", { className: "live", ariaBusy: "true" }, this.note, this.place);
  drawing = new AbortController();

  /** The data of the drawing, as JSON; null before the first one. */
  shown = null;

  constructor(signal, draw) {
    Object.assign(this, { signal, draw });
  }

  /** Returns false if the drawing was put off. */
  async show(data, isRoutine) {
    const json = JSON.stringify(data);
    if (json !== this.shown) {
      if (isRoutine && this.place.querySelector(":active")) {
        return false;
      }
      if (isRoutine && !getSelection().isCollapsed && this.place.contains(getSelection().anchorNode)) {
        this.warn("It is paused while text is selected.");
        return false;
      }
      await this.redraw(data);
      this.shown = json;
    }
    this.place.dataset.loaded = Date.now();
    this.setNote(null);
    return true;
  }

  /** Keeps the keyboard's focus and the positions of the scroll bars. */
  async redraw(data) {
    this.signal.throwIfAborted();
    const drawing = new AbortController();
    const content = await this.draw(data, AbortSignal.any([this.signal, drawing.signal]));
    this.signal.throwIfAborted();
    this.drawing.abort();
    this.drawing = drawing;

    const all = (selector) => [...this.place.querySelectorAll(selector)];
    const nameOf = (control) =>
      control.dataset.id ??
      (control.matches("a, button") ? control.textContent : control.tagName + (control.name ?? ""));
    const namesakes = (control) => all(FOCUSABLE).filter((each) => nameOf(each) === nameOf(control));
    const focused = document.activeElement;
    const position = namesakes(focused).indexOf(focused);
    const offsets = all(SCROLLED).map(({ scrollLeft, scrollTop }) => [scrollLeft, scrollTop]);
    fill(this.place, content);
    all(SCROLLED).forEach((each, i) => offsets[i] && each.scrollTo(...offsets[i]));
    if (position >= 0) {
      (namesakes(focused)[position] ?? this.place).focus({ preventScroll: true });
    }
    this.element.dispatchEvent(new Event("drawn"));
  }

  warn(reason) {
    if (this.shown !== null) {
      this.setNote(h("p", { className: "paused", role: "status" }, `Not current. ${reason}`));
    }
  }

  fail(error) {
    if (this.shown === null) {
      fill(this.place);
    }
    this.setNote(problem(error, this.shown !== null && "Not current. "));
  }

  /** An equal note stays, so that screen readers do not repeat it. */
  setNote(note) {
    this.element.ariaBusy = null;
    this.element.classList.toggle("stale", note !== null);
    if (!note?.isEqualNode(this.note.firstChild)) {
      fill(this.note, note);
    }
  }
}
