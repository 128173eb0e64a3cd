"""The lesson's production path on PostgreSQL.

checkout.py shows the other modules working together. Each of those needs only psycopg
3, so you can copy it into your own project. Run each module's SCHEMA once.

Producers can use any synchronous connection. Workers, relays and consumers need
`autocommit=True`, and raise ValueError without it.
"""
