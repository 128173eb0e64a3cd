"""Classroom blueprints: `instructor` and `plans` under /teach, and `student` under /join and /class."""
