// Submits the join form at once, so that scanning the QR code is enough to join.

document.querySelector("#join")?.submit();
