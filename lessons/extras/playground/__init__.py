"""The playground: a simulation of a queue system that the reader describes, and what to say about its result.

A new bug report may improve a troubleshooting cause's text or clues, but it shouldn't add a setting or a rule here.

model/           the discrete-event simulation
fields           every setting, with its label and limits (field_types has the unusual types)
presets          the real products whose defaults a run can start from
settings_parser  settings as text, from a URL or the command line
examples         ready-made settings
findings         what went wrong in a run (capacity has the arithmetic of load)
reasons          why it went wrong: each reason's sentence and troubleshooting cause
diagnosis        the run's status. Every page gets it from here
advice           the fix for each finding, quoted from its cause
calculators      the causes whose fix is a number, each with its formula
fix_checks       whether such a number would fix a whole run, and not only the numbers in its form
cause_runs       the broken and the fixed run on a cause's page
form, captions, diagram, charts, export   what the pages and the command line show
"""
