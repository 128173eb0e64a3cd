"""Classroom blueprints: `account`, `instructor` and `plans` under /teach, and `student` under /join and /class."""
