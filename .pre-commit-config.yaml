# The hooks call nox in your virtual environment, so they use the same tools and versions as CI.
repos:
  - repo: local
    hooks:
      - id: format
        name: format
        entry: nox --session format --
        language: system
        files: &sources \.(py|js|mjs|css|html)$
        require_serial: true
      - id: lint
        name: lint
        entry: nox --session lint --
        language: system
        files: *sources
        require_serial: true
