"""Saved plans, with their files and images. `plan_library` finds a plan by name, and stores it.

Who may edit      plan_owners
Marks on Teach    plan_checks
Files in and out  deck_files, pdf_files, new_files, plan_zips, disk_space
Images and pages  images/
The editor        editing/
"""
