-- A shop that the first download (262b6954) set up and ran. Never edit this file.
-- Order 1001 is finished, except for a dead letter. Order 1002's jobs are waiting, and its loyalty worker died before
-- the ack. Order 1003's event is unsent, and order 1004 is unpaid.

CREATE TABLE orders (
    order_id    bigint PRIMARY KEY,
    customer_id bigint NOT NULL,
    email       text NOT NULL,
    total_kobo  bigint NOT NULL,
    status      text NOT NULL DEFAULT 'unpaid' CHECK (status IN ('unpaid', 'paid')),
    details     jsonb NOT NULL  -- the order's other fields
);

CREATE TABLE outbox (
    id         bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    event_id   text NOT NULL UNIQUE,
    type       text NOT NULL,
    payload    jsonb NOT NULL,
    try_at     timestamptz NOT NULL DEFAULT now(),
    failures   integer NOT NULL DEFAULT 0,
    last_error text,
    parked     boolean NOT NULL DEFAULT false,  -- out of attempts: alert on these
    sent_at    timestamptz                      -- delete sent rows after a few days
);
CREATE INDEX outbox_unsent ON outbox (id) WHERE sent_at IS NULL AND NOT parked;

CREATE TABLE jobs (
    queue      text NOT NULL DEFAULT 'default',
    id         text NOT NULL,
    type       text NOT NULL,
    payload    jsonb NOT NULL,
    run_at     timestamptz NOT NULL,  -- hidden until then, by a lease or a retry delay
    attempts   integer NOT NULL DEFAULT 0,
    token      uuid UNIQUE,           -- identifies the current delivery
    last_error text,
    dead       boolean NOT NULL DEFAULT false,
    created_at timestamptz NOT NULL DEFAULT now(),  -- alert when a job gets old
    PRIMARY KEY (queue, id)
);
CREATE INDEX jobs_ready ON jobs (queue, run_at) WHERE NOT dead;

CREATE TABLE loyalty (
    customer_id bigint PRIMARY KEY,
    points      bigint NOT NULL
);
CREATE TABLE processed_messages (
    message_id   text PRIMARY KEY,
    processed_at timestamptz NOT NULL DEFAULT now()
);

INSERT INTO jobs VALUES ('email', 'order-1001-paid:email', 'order-paid', '{"email": "ada.example.com", "order_id": 1001, "total_kobo": 2042500, "customer_id": 7}', '2025-01-05 04:21:06+00', 1, NULL, 'PermanentJobError: invalid address', true, '2025-01-05 04:20:36+00');
INSERT INTO jobs VALUES ('email', 'order-1002-paid:email', 'order-paid', '{"email": "ada@example.com", "order_id": 1002, "total_kobo": 2042500, "customer_id": 7}', '2025-01-05 04:20:36+00', 0, NULL, NULL, false, '2025-01-05 04:20:36+00');
INSERT INTO jobs VALUES ('warehouse', 'order-1002-paid:warehouse', 'order-paid', '{"email": "ada@example.com", "order_id": 1002, "total_kobo": 2042500, "customer_id": 7}', '2025-01-05 04:20:36+00', 0, NULL, NULL, false, '2025-01-05 04:20:36+00');
INSERT INTO jobs VALUES ('loyalty', 'order-1002-paid:loyalty', 'order-paid', '{"email": "ada@example.com", "order_id": 1002, "total_kobo": 2042500, "customer_id": 7}', '2025-01-05 04:21:06+00', 1, '11107b98-4be1-4d00-a3b9-cc02f952cabc', NULL, false, '2025-01-05 04:20:36+00');
INSERT INTO loyalty VALUES (7, 408);
INSERT INTO orders VALUES (1001, 7, 'ada.example.com', 2042500, 'paid', '{}');
INSERT INTO orders VALUES (1002, 7, 'ada@example.com', 2042500, 'paid', '{}');
INSERT INTO orders VALUES (1003, 7, 'ada@example.com', 2042500, 'paid', '{}');
INSERT INTO orders VALUES (1004, 7, 'ada@example.com', 2042500, 'unpaid', '{}');
INSERT INTO outbox OVERRIDING SYSTEM VALUE VALUES (1, 'order-1001-paid', 'order-paid', '{"email": "ada.example.com", "order_id": 1001, "total_kobo": 2042500, "customer_id": 7}', '2025-01-05 04:20:36+00', 0, NULL, false, '2025-01-05 04:20:36+00');
INSERT INTO outbox OVERRIDING SYSTEM VALUE VALUES (2, 'order-1002-paid', 'order-paid', '{"email": "ada@example.com", "order_id": 1002, "total_kobo": 2042500, "customer_id": 7}', '2025-01-05 04:20:36+00', 0, NULL, false, '2025-01-05 04:20:36+00');
INSERT INTO outbox OVERRIDING SYSTEM VALUE VALUES (3, 'order-1003-paid', 'order-paid', '{"email": "ada@example.com", "order_id": 1003, "total_kobo": 2042500, "customer_id": 7}', '2025-01-05 04:20:36+00', 0, NULL, false, NULL);
INSERT INTO processed_messages VALUES ('order-1001-paid:loyalty', '2025-01-05 04:20:36+00');
INSERT INTO processed_messages VALUES ('order-1002-paid:loyalty', '2025-01-05 04:20:36+00');
SELECT pg_catalog.setval('outbox_id_seq', 3, true);
