"""The settings of the scenarios in the chapter on the synchronous checkout."""

from dataclasses import dataclass

from lessons.authoring import params

SLOW_PDF_MS = 200
"""The slower choice under the diagram. It is short enough for both choices to be drawn to one scale."""


@dataclass(frozen=True)
class CheckoutSettings:
    outage: str = params.choice(
        "mail",
        {"none": "None", "payments": "Payment provider", "mail": "Mail provider"},
        label="Outage",
        help="An outage lasts 5 s.",
    )
    pdf_ms: int = params.duration("60ms", low="10ms", high="2s", label="PDF takes", help="Time to render the invoice.")
