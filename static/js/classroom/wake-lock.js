// Keeps the instructor's laptop awake during a class or a presentation.
// It may be the server, and nobody touches it in a work period.

/** Hold a screen wake lock whenever this window is visible. Returns a function that gives the lock up for good. */
export function keepAwake() {
  let request;
  let wasRefused = false;
  const listeners = new AbortController();
  const options = { capture: true, signal: listeners.signal };

  function acquire() {
    if (document.hidden) return;
    wasRefused = false;
    // The browser may refuse, for example when the battery is low. The class works without the lock.
    request = navigator.wakeLock?.request("screen").catch(() => {
      wasRefused = true;
    });
  }

  // The browser releases the lock when the window is hidden.
  document.addEventListener("visibilitychange", acquire, options);
  // Safari refuses until the window gets a key or a click.
  for (const type of ["keydown", "click"]) document.addEventListener(type, () => wasRefused && acquire(), options);
  acquire();

  return async () => {
    listeners.abort();
    const lock = await request;
    await lock?.release();
  };
}
