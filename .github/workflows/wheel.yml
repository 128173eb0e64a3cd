# Builds the wheel for a tag, checks that it runs, and attaches it to the tag's release.
name: Wheel

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.11"
      - run: python -m pip install build
      - run: python -m build
      - name: Check that the tag matches the version
        if: github.ref_type == 'tag'
        run: test -f "dist/queue_lab-${GITHUB_REF_NAME#v}-py3-none-any.whl"
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist/

  run-without-node:
    needs: build
    runs-on: ubuntu-latest
    container: python:3.11-slim-bookworm
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist/
      - run: python -m pip install dist/*.whl
      - name: Check that Node isn't installed
        run: test -z "$(command -v node)"
      - run: python tests/smoke.py queue-lab

  attach-to-release:
    if: github.ref_type == 'tag'
    needs: run-without-node
    runs-on: ubuntu-latest
    timeout-minutes: 5
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist/
      - name: Create a draft release if the tag has no release
        run: gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --draft --verify-tag
      - run: gh release upload "$GITHUB_REF_NAME" dist/*.whl --clobber
