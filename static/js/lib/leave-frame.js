// @ts-check
// Gives a clicker back to the page around a frame, such as someone's slides. It imports nothing, so a file can inline it.

/**
 * Move the focus to the page around this frame, and tell that page which way the presenter is going.
 * Call it for a press of Next or Back that has no step left to go to. Outside a frame, it does nothing.
 * @param {"next" | "back"} direction
 */
export function leaveFrame(direction) {
  if (window.parent === window) return;
  window.parent.focus();
  // A key can't be sent to another site. The message holds nothing private, so any page may read it.
  window.parent.postMessage(`queue-lab:${direction}`, "*");
}
