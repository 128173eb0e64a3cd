-- The images of plans and classes. Timestamps are Unix time in seconds.

CREATE TABLE images (
    id TEXT PRIMARY KEY,  -- a hash of the original
    original_bytes INTEGER NOT NULL,
    scaled_type TEXT NOT NULL,  -- the media type of what browsers get
    scaled BYTEA,  -- NULL if they get the original
    original BYTEA NOT NULL
);

-- Keeps an image that no plan has yet, such as one that was pasted into a draft. It's a table of its own because
-- SQLite rewrites a whole row to change one column.
CREATE TABLE held_images (
    image_id TEXT PRIMARY KEY REFERENCES images ON DELETE CASCADE,
    held_at BIGINT NOT NULL
);

CREATE TABLE plan_images (
    plan_id TEXT NOT NULL REFERENCES saved_plans ON DELETE CASCADE,
    path TEXT NOT NULL,  -- how the plan's text refers to the image, here and below
    image_id TEXT NOT NULL REFERENCES images,
    removed_at BIGINT,  -- when the plan was first saved without the image
    PRIMARY KEY (plan_id, path)
);

CREATE TABLE room_images (
    room_id TEXT NOT NULL REFERENCES rooms ON DELETE CASCADE,
    path TEXT NOT NULL,
    image_id TEXT NOT NULL REFERENCES images,
    PRIMARY KEY (room_id, path)
);

CREATE INDEX plan_images_by_image ON plan_images (image_id);
CREATE INDEX room_images_by_image ON room_images (image_id);
