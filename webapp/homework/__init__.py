"""Grading a class's Build it files. `queue-lab check` and the grading page, under Pyodide, both run this package.

Only `checking` runs a student's code, in a process or a sandbox of its own. The rest runs where no such code has run.

    entries       lists the files of a download, and unpacks its zips within limits
    lms_names     reads students' names and IDs from the names that an LMS gave to their files
    submissions   decides what gets a row, and names the rows
    checking      checks one file
    grades        makes a row from what a check reported, and writes the CSV
    sheets        reads a CSV file
    exports       finds the students and the assignments in a gradebook's export, and writes the file to import
    gradebook     decides each student's mark
    page          the functions that the page's scripts call
"""
