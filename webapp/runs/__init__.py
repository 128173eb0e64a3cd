"""Turn a URL into a cached run, and send that run as a page, a stream, text or JSON."""
