-- Keeps an image that was pasted into a plan's editor until that plan is saved with it, whatever other plans do.
CREATE TABLE draft_images (
    image_id TEXT NOT NULL REFERENCES images ON DELETE CASCADE,
    plan_id TEXT NOT NULL,  -- the plan may never be saved
    pasted_at BIGINT NOT NULL,  -- Unix time in seconds
    PRIMARY KEY (image_id, plan_id)
);
