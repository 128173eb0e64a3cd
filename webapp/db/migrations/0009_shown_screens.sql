-- The screens that a class has shown, for its file and its handout. `item` is the item's key.

CREATE TABLE shown_screens (
    room_id TEXT NOT NULL REFERENCES rooms ON DELETE CASCADE,
    item INTEGER NOT NULL,
    phase TEXT NOT NULL,  -- 'visited' if the class was at this item before screens were recorded
    step INTEGER NOT NULL,
    crash TEXT NOT NULL,  -- the letter of the crash that was playing, or empty
    PRIMARY KEY (room_id, item, phase, step, crash)
);

INSERT INTO shown_screens (room_id, item, phase, step, crash) SELECT room_id, item, 'visited', 0, '' FROM item_times;
