-- Classes are kept after they end. `rooms.expires_at` is when a class's code and links stop working: a day after it
-- ends, which is two days after its latest move if nobody ends it. Timestamps are Unix time in seconds.

ALTER TABLE rooms ADD COLUMN opened_at BIGINT;  -- NULL if the class had ended before this was recorded
ALTER TABLE rooms ADD COLUMN joined INTEGER NOT NULL DEFAULT 0;  -- the attendance when its rows were deleted
ALTER TABLE rooms ADD COLUMN is_archived BOOLEAN NOT NULL DEFAULT FALSE;  -- only counts are left of its students
ALTER TABLE rooms ADD COLUMN continued_at BIGINT;  -- when a browser last came in through the plan's link
ALTER TABLE rooms ADD COLUMN continued_by TEXT NOT NULL DEFAULT '';  -- the hash of that browser's token

UPDATE rooms SET opened_at = expires_at - 86400, expires_at = moved_at + 2 * 86400
WHERE substr(state, 1, 17) <> '{"phase": "ended"';

CREATE INDEX rooms_by_expiry ON rooms (expires_at);
CREATE INDEX rooms_by_instructor ON rooms (instructor_hash, expires_at);
CREATE INDEX rooms_to_archive ON rooms (expires_at) WHERE NOT is_archived;

CREATE TABLE vote_counts (
    room_id TEXT NOT NULL REFERENCES rooms ON DELETE CASCADE,
    item INTEGER NOT NULL,
    first_letter TEXT NOT NULL,  -- empty for students who didn't vote in that round, here and below
    second_letter TEXT NOT NULL,
    students INTEGER NOT NULL,
    PRIMARY KEY (room_id, item, first_letter, second_letter)
);

CREATE TABLE status_counts (
    room_id TEXT NOT NULL REFERENCES rooms ON DELETE CASCADE,
    item INTEGER NOT NULL,
    status TEXT NOT NULL,
    students INTEGER NOT NULL,
    PRIMARY KEY (room_id, item, status)
);

-- When a plan was last opened, to within a day. It is NULL for the plans that exist now, whose last use is unknown.
ALTER TABLE saved_plans ADD COLUMN used_at BIGINT DEFAULT 0;
UPDATE saved_plans SET used_at = NULL;
