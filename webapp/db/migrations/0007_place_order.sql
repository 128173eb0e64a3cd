-- When the browser recorded the place, by its own clock. A request that arrives late can't replace a newer place.

ALTER TABLE learners ADD COLUMN place_made_at_ms BIGINT;
