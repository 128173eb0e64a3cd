"""Adds the extras to the lesson's site. Only `webapp.app` imports this module."""

from flask import Flask

from webapp.extras.playground import views as playground
from webapp.extras.real_queues import views as real_queues
from webapp.extras.troubleshoot import views as troubleshoot
from webapp.extras.troubleshoot.search import list_search_fields, search_with_causes
from webapp.http import embeds


def install(app: Flask) -> None:
    """Add the extras' pages, and replace the lesson's search with one that also finds them."""
    app.register_blueprint(playground.bp)
    app.register_blueprint(real_queues.bp)
    app.register_blueprint(troubleshoot.bp)
    embeds.register(app, playground.bp, real_queues.bp)
    app.extensions["get_search"] = search_with_causes
    app.extensions["list_search_fields"] = list_search_fields
