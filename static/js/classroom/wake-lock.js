// Keeps the instructor's laptop awake during a class. It may be the server, and nobody touches it in a work period.

/** Hold a screen wake lock whenever this window is visible. Returns a function that gives the lock up for good. */
export function keepAwake() {
  let request;

  function acquire() {
    if (document.hidden) return;
    // The browser may refuse, for example when the battery is low. The class works without the lock.
    request = navigator.wakeLock?.request("screen").catch(() => null);
  }

  document.addEventListener("visibilitychange", acquire); // The browser releases the lock when the window is hidden.
  acquire();

  return async () => {
    document.removeEventListener("visibilitychange", acquire);
    const lock = await request;
    await lock?.release();
  };
}
