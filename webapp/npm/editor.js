// Bundled to static/vendor/editor/editor.js by hook.py.
import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { pythonLanguage } from "@codemirror/lang-python";
import {
  HighlightStyle, bracketMatching, codeFolding, foldEffect, foldKeymap, foldedRanges, indentOnInput, indentUnit, syntaxHighlighting,
  unfoldEffect,
} from "@codemirror/language";
import { EditorState, StateEffect, StateField } from "@codemirror/state";
import { Decoration, EditorView, drawSelection, highlightActiveLine, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";

// A line that wraps goes on half a level deeper than it began: at the margin it would look dedented, and a whole level
// deeper like a block. By classes, since the page's policy forbids style attributes.
const DEEPEST = 32; // columns
const depths = Array.from({ length: DEEPEST + 1 }, (_, columns) => columns);
const hangs = depths.map((columns) => Decoration.line({ class: `cm-hangs-${columns}` }));
const hanging = [
  EditorView.theme(Object.fromEntries(depths.map((columns) => {
    const by = `min(${columns + 2}ch, 45vw)`; // a phone keeps room for the rest of the line
    return [`.cm-line.cm-hangs-${columns}`, { paddingLeft: `calc(6px + ${by})`, textIndent: `calc(-1 * ${by})` }];
  }))),
  EditorView.decorations.compute(["doc"], ({ doc }) => Decoration.set(Array.from({ length: doc.lines }, (_, before) => {
    const { text, from } = doc.line(before + 1);
    return hangs[Math.min(text.search(/[^ ]|$/), DEEPEST)].range(from);
  }))),
];

// The page's custom properties reach into the shadow root, so both colour schemes come with them.
const theme = EditorView.theme({
  "&": { color: "var(--ink)", backgroundColor: "var(--card)", fontSize: "0.85rem", maxHeight: "max(16rem, min(36rem, 100vh - var(--around-editor, 24rem)))" },
  "&.cm-focused": { outline: "3px solid var(--accent)", outlineOffset: "-1px" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.55" },
  ".cm-content": { caretColor: "var(--ink)", minHeight: "12rem", paddingBottom: "2rem" },
  ".cm-cursor": { borderLeftColor: "var(--ink)", borderLeftWidth: "2px" },
  ".cm-gutters": { color: "var(--soft)", backgroundColor: "var(--card)", border: "0" },
  ".cm-activeLine": { backgroundColor: "color-mix(in srgb, var(--accent) 7%, transparent)" },
  ".cm-activeLineGutter": { backgroundColor: "transparent" },
  "&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground": {
    backgroundColor: "color-mix(in srgb, var(--accent) 28%, transparent)",
  },
  ".cm-matchingBracket, &.cm-focused .cm-matchingBracket": {
    backgroundColor: "color-mix(in srgb, var(--accent) 18%, transparent)",
  },
  ".cm-foldPlaceholder": { font: "inherit", margin: "0 0.4em", padding: "0 0.6em", color: "var(--accent)", background: "none", border: "1px dashed var(--soft)", borderRadius: "6px", minHeight: "24px", cursor: "pointer" },
  ".cm-broken": { backgroundColor: "color-mix(in srgb, var(--dead) 14%, transparent)" },
  "@media (forced-colors: active)": {
    ".cm-broken": { outline: "2px solid Highlight", outlineOffset: "-2px" },
    ".cm-matchingBracket": { outline: "1px solid" },
  },
});
const colours = HighlightStyle.define([
  { tag: tags.comment, color: "var(--comment)", fontStyle: "italic" },
  { tag: [tags.string, tags.special(tags.string)], color: "var(--string)" },
  { tag: [tags.number, tags.bool, tags.null], color: "var(--number)" },
  { tag: [tags.keyword, tags.operatorKeyword, tags.modifier], color: "var(--leased)" },
  { tag: [tags.function(tags.definition(tags.variableName)), tags.definition(tags.className)], color: "var(--waiting)" },
]);

const setBroken = StateEffect.define();
const broken = StateField.define({
  create: () => Decoration.none,
  update(marks, transaction) {
    for (const effect of transaction.effects) {
      if (effect.is(setBroken)) {
        const { doc } = transaction.state;
        const known = effect.value >= 1 && effect.value <= doc.lines;
        return known ? Decoration.set(Decoration.line({ class: "cm-broken" }).range(doc.line(effect.value).from)) : Decoration.none;
      }
    }
    return transaction.docChanged ? Decoration.none : marks;
  },
  provide: (field) => EditorView.decorations.from(field),
});

// What a reader need not see first: all that stands above the program's `run`, and the lines in it that match `harness`.
// A fold begins at the end of the line before, so that a whole line takes up none. A call that has a gloss keeps its line.
const glossOf = (text, glosses) => glosses[text.match(/^ *(?:self\.)?lab\.(\w+)\(/)?.[1]];
function foldsOf(doc, harness, glosses) {
  const found = [];
  let program = 0;
  for (let number = 1; number <= doc.lines; number++) {
    const line = doc.line(number);
    if (!program && line.text.startsWith("def run(")) {
      program = number;
      if (number > 2) found.push({ from: 0, to: line.from - 1 });
    } else if (program && glossOf(line.text, glosses)) {
      found.push({ from: line.from + line.text.search(/\S/), to: line.to });
    } else if (program && harness?.test(line.text)) {
      const last = found.at(-1);
      if (last?.to === line.from - 1) last.to = line.to;
      else found.push({ from: line.from - 1, to: line.to });
    }
  }
  return found;
}
const folding = (glosses) => codeFolding({
  preparePlaceholder: ({ doc }, { from, to }) => (from ? { gloss: glossOf(doc.sliceString(from, to), glosses) } : { above: doc.lineAt(to).number }),
  placeholderDOM(view, onclick, { above, gloss }) {
    const button = document.createElement("button");
    const textContent = above ? `⋯ ${above} lines above run` : gloss ? `⋯ ${gloss}` : "⋯";
    const title = above ? "Imports, parameters and what else run uses. Show them" : gloss ? "Show the call" : "The run is set up here. Show the lines";
    Object.assign(button, { type: "button", className: "cm-foldPlaceholder", tabIndex: -1, textContent, title, onclick });
    return button;
  },
});

// Text over a selection is put in here. A browser would join the lines that are left with style attributes, to keep their
// look, and the page's policy forbids those.
const replaces = EditorView.domEventHandlers({
  beforeinput(event, view) {
    if (!event.cancelable || event.isComposing || view.state.readOnly || view.state.selection.ranges.every((range) => range.empty)) return false;
    const deletes = event.inputType.startsWith("delete");
    if (!deletes && !["insertText", "insertReplacementText"].includes(event.inputType)) return false;
    const text = deletes ? "" : (event.data ?? event.dataTransfer?.getData("text/plain") ?? "");
    view.dispatch(view.state.replaceSelection(text), { userEvent: deletes ? "delete.selection" : "input.type", scrollIntoView: true });
    return true;
  },
});

// Tab moves on through the page, and leaves the text alone, until it is clear that somebody works in the editor: by a
// click, a selection or typing since it got the focus. After Escape it moves on again.
const movesOn = (moves) => (_, view) => {
  view.setTabFocusMode(moves);
  return false;
};
const tabs = [
  EditorView.domEventHandlers({ focus: movesOn(true), click: movesOn(false) }),
  EditorView.updateListener.of(({ view, docChanged, selectionSet, state }) => {
    if (view.hasFocus && (docChanged || (selectionSet && !state.selection.main.empty))) view.setTabFocusMode(false);
  }),
  keymap.of([{ key: "Escape", run: (view) => movesOn(true)(null, view) }, indentWithTab]),
];

/** A Python editor over a <textarea>, which stays underneath and always has the same text.
 *  It lives in a shadow root: there CodeMirror adopts style sheets, and the page's policy needs no exception.
 *  What is above a program's run, and its lines that match `harness`, are folded at first; so are the calls of `lab`
 *  that `glosses` has words for.
 *  show(name, text) brings up a file, and remembers what was done to each; mark(line) marks a line, 0 none. */
export function upgrade(textarea, { onRun, onChange, harness, glosses = {} } = {}) {
  const host = document.createElement("div");
  host.className = "code-editor";
  const root = host.attachShadow({ mode: "open" });
  const typing = document.activeElement === textarea;
  const { selectionStart: anchor, selectionEnd: head } = textarea;
  textarea.hidden = true;
  textarea.after(host);
  const extensions = [
    lineNumbers(), history(), drawSelection(), indentOnInput(), bracketMatching(), highlightActiveLine(), broken, folding(glosses),
    EditorView.lineWrapping, hanging,
    EditorState.tabSize.of(4), indentUnit.of("    "), pythonLanguage, syntaxHighlighting(colours), theme,
    replaces,
    tabs, // before the other keys, of which Escape has more to do
    keymap.of([
      { key: "Mod-Enter", run: () => (onRun?.(), true) },
      ...defaultKeymap, ...historyKeymap, ...foldKeymap,
    ]),
    EditorView.contentAttributes.of({
      "aria-label": textarea.getAttribute("aria-label") ?? "Python code",
      "aria-description": "Tab moves on. After a click, a selection or typing in here it indents; then press Escape, then Tab, to leave the editor. Control Enter runs the code.",
      spellcheck: "false",
      tabindex: "0",
    }),
    EditorView.updateListener.of((update) => {
      if (!update.docChanged) return;
      textarea.value = update.state.doc.toString();
      onChange?.(textarea.value);
    }),
  ];
  const fresh = (doc, selection) => {
    const state = EditorState.create({ doc, selection, extensions });
    const folds = foldsOf(state.doc, harness, glosses).filter(({ from, to }) => !selection || selection.head < from || selection.head > to);
    return state.update({ effects: folds.map((range) => foldEffect.of(range)) }).state;
  };
  const first = fresh(textarea.value, typing ? { anchor, head } : undefined);
  const files = new Map();
  let shown = "";
  const view = new EditorView({ parent: root, root, state: first });
  if (typing) view.focus(); // what is hidden would lose the focus
  return {
    get text() { return textarea.value; },
    set text(text) { view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } }); },
    show(name, text) {
      if (shown) files.set(shown, view.state);
      const known = shown ? files.get(name) : view.state; // at first the field's text, with its selection
      shown = name;
      view.setState(known?.doc.toString() === text ? known : fresh(text));
      textarea.value = text;
    },
    mark(line) {
      const effects = [setBroken.of(line)];
      if (line >= 1 && line <= view.state.doc.lines) {
        const at = view.state.doc.line(line);
        foldedRanges(view.state).between(at.from, at.to, (from, to) => void effects.push(unfoldEffect.of({ from, to })));
        effects.push(EditorView.scrollIntoView(at.from));
      }
      view.dispatch({ effects });
    },
  };
}
