"""The lesson's production path on PostgreSQL.

Each module needs only psycopg 3, so you can copy it into your own project. Run the
module's SCHEMA once. Producers can use any synchronous connection. Workers, relays and
consumers need `autocommit=True`, and raise ValueError without it.
"""
