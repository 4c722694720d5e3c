// The editor of values: Ace, with the language, its faults and formatting, and hex for bytes that are not text.

import { fromText, hex, parseKey, toText } from "./bytes.js";
import { bar, fill, h, prose } from "./dom.js";
import { button, checkbox, choice } from "./forms.js";
import { faultOf, formatted, LANGUAGES, QUICK_CHARS_MAX, recognize, TEXT } from "./languages.js";
import { loadAce, modeOf } from "./libraries.js";
import { LineEnds } from "./line-ends.js";

const CHECK_MILLIS = 300;

/** Ace lays out a line as a whole, so a large value must not be one line. */
const HEX_LINE = /.{1,24}/gs;

const OPTIONS = {
  theme: { cssClass: "ace-cairn" },
  textInputAriaLabel: "Value",
  // Escape leaves the editor, so that Tab can indent.
  enableKeyboardAccessibility: true,
  // Only what is typed gets into the text: no closing brackets or quotes, and no indentation.
  behavioursEnabled: false,
  enableAutoIndent: false,
  useWorker: false,
  showPrintMargin: false,
  tabSize: 2,
  useSoftTabs: false,
  wrap: true,
};

function parseHex(text) {
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) {
    throw new Error("Expected pairs of hexadecimal digits.");
  }
  return parseKey(digits.replace(/../g, "%$&"));
}

/** `keyName()` returns the key, whose ending may name the language. The editor has to be closed. */
export const editor = async (keyName, value) => new Editor(await loadAce(), keyName, value);

class Editor {
  #area = h("div", { className: "editor" });
  #status = h("span", { role: "status" });
  #hexBox;
  #select;
  #formatButton;
  #ace;
  #keyName;
  #lineEnds;
  #timer;
  #language = TEXT;

  /** Whether the user has chosen the language, or the stored value has it. Otherwise it follows the text. */
  #isChosen = false;

  #stored;
  #isHex = false;
  #isLoading = false;

  /** Counts the checks, so that a slow one does not overwrite what a later one has said. */
  #checks = 0;

  constructor(ace, keyName, value) {
    this.#keyName = keyName;
    this.#stored = toText(value);
    const hexField = checkbox("Hex", "hex");
    const languageField = choice(
      "Language",
      "language",
      LANGUAGES.map(({ name }) => name),
    );
    this.#hexBox = Object.assign(hexField.firstChild, { onchange: () => this.#switchHex() });
    this.#select = Object.assign(languageField.lastChild, { onchange: () => this.#choose() });
    this.#formatButton = button("Format", () => this.#format());
    this.element = h(
      "div",
      { className: "value" },
      bar(languageField, this.#formatButton, hexField),
      this.#area,
      h("p", {}, this.#status),
    );

    this.#ace = ace.edit(this.#area, OPTIONS);
    this.#ace.session.on("change", (delta) => this.#changed(delta));
    this.#ace.commands.on("exec", ({ command }) => this.#lineEnds.run(command.name));
    this.#ace.commands.on("afterExec", () => this.#lineEnds.run());
    this.#ace.on("paste", ({ text }) => this.#lineEnds.expect(text));
    // These open panels that are not shipped.
    this.#ace.commands.removeCommands(["showSettingsMenu", "openCommandPalette", "gotoline"]);
    this.#load(value, toText(value) === null || value.includes("\0"));
  }

  close = () => {
    clearTimeout(this.#timer);
    this.#ace.destroy();
  };

  focus() {
    this.#ace.focus();
  }

  /** The `value` as bytes, and its `faults` as sentences. */
  async read() {
    const value = this.#bytes();
    const fault = await this.#check(true);
    return { value, faults: fault ? [fault] : [] };
  }

  #text() {
    return this.#lineEnds.join(this.#ace.session.doc.getAllLines());
  }

  #bytes() {
    return this.#isHex ? parseHex(this.#text()) : fromText(this.#text());
  }

  #load(bytes, isHex) {
    const text = isHex
      ? (bytes.match(HEX_LINE) ?? []).map((line) => Array.from(line, hex).join(" ")).join("\n")
      : toText(bytes);
    if (text === null) {
      throw new Error("These bytes are not UTF-8, so they can only be edited in hex.");
    }
    this.#isLoading = true;
    this.#ace.session.setValue(text);
    this.#isLoading = false;
    this.#lineEnds = new LineEnds(text);
    this.#hexBox.checked = this.#select.disabled = this.#isHex = isHex;
    this.#check();
  }

  #changed(delta) {
    if (!this.#isLoading) {
      this.#lineEnds.apply(delta);
      this.#area.dispatchEvent(new Event("input", { bubbles: true }));
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#check(), CHECK_MILLIS);
    }
  }

  #switchHex() {
    try {
      this.#load(this.#bytes(), !this.#isHex);
    } catch (error) {
      this.#hexBox.checked = this.#isHex;
      this.#checks++;
      this.#say(error.message);
    }
  }

  #choose() {
    this.#language = LANGUAGES[this.#select.selectedIndex];
    this.#isChosen = true;
    this.#check();
  }

  #say(fault) {
    fill(this.#status, fault && prose(fault)).className = "error";
  }

  /** Shows and returns the fault of the text. A check that cannot be made is a fault that the user may accept. */
  async #check(isAskedFor) {
    const text = this.#text();
    const number = ++this.#checks;
    let fault;
    let sentence;
    try {
      const { language, mode } = await this.#languageOf(text);
      fault = (isAskedFor || text.length <= QUICK_CHARS_MAX) && (await faultOf(language, text));
      sentence = fault && `This is not valid ${language.name}. Line ${fault.line}: ${fault.message}`;
      Object.assign(this.#formatButton, { hidden: !language.format, textContent: `Format as ${language.name}` });
      if (this.#ace.session && this.#ace.session.getMode().$id !== mode.$id) {
        this.#ace.session.setMode(mode);
      }
    } catch (error) {
      sentence = `The value was not checked. ${error.message}`;
    }
    if (this.#ace.session && number === this.#checks) {
      this.#ace.session.setAnnotations(fault ? [{ row: fault.line - 1, text: fault.message, type: "error" }] : []);
      this.#say(sentence);
    }
    return sentence;
  }

  /** Text that is no language any more keeps its last one, so that an edit which breaks it is a fault. */
  async #languageOf(text) {
    if (!this.#isHex && !this.#isChosen) {
      const recognized = await recognize(this.#keyName(), text);
      if (!this.#isChosen && recognized !== TEXT) {
        this.#language = recognized;
        this.#isChosen = text === this.#stored;
      }
      this.#select.value = this.#language.name;
    }
    const language = this.#isHex ? TEXT : this.#language;
    return { language, mode: await modeOf(language) };
  }

  /** It is one step of Undo. */
  async #format() {
    const text = this.#text();
    const named = this.#language;
    clearTimeout(this.#timer);
    // The last keystrokes may show that the language on the button is the wrong one.
    if (!(await this.#check(true)) && this.#language === named) {
      const result = await formatted(this.#language, text).catch((error) => {
        this.#say(error.message);
        return text;
      });
      if (text === this.#text() && result !== text) {
        this.#ace.setValue(result, -1);
      }
    }
  }
}
