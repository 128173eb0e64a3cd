-- Instructors' lists of plans and classes that were combined with another. Their cookies and restore links still work.

CREATE TABLE merged_lists (
    token_hash TEXT PRIMARY KEY,
    merged_into TEXT NOT NULL  -- the instructor_hash that the list's plans and rooms have now
);
