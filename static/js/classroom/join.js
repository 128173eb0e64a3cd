// Submits the join form at once, so that scanning the QR code or opening /join/CODE is enough to join.

document.querySelector("#join")?.submit();
