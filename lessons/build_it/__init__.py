"""Build it: check a learner's checkout, relay and worker against every schedule of faults.

Read `rounds.py` and `shop.py` for what the learner is given, `trial.py` for one run, `promises.py` for how a run is
judged, and `explorer.py` for the search. `report.check` is the entry point.
"""
