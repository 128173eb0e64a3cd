"""The lesson's shop on PostgreSQL. It needs only psycopg 3.

Start with shop.py, which puts the parts together, and example.py, which runs it.
The imports are relative, so you can copy this folder into your project under any name.
"""
