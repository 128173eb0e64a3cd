# Build with: docker build --tag queue-lab .
# docs/deployment.md explains how to run it.

# This is the Python that runs Build it in the browser, so `queue-lab check` accepts the same syntax.
FROM python:3.14-slim-bookworm AS build
WORKDIR /src
COPY pyproject.toml README.md THIRD_PARTY_NOTICES.md ./
COPY lessons lessons
COPY static static
COPY templates templates
COPY webapp webapp
RUN python -m venv /opt/queue-lab && /opt/queue-lab/bin/pip install --no-cache-dir ".[hosting,postgres]"

FROM python:3.14-slim-bookworm
RUN useradd --uid 10001 --create-home queue-lab && install --directory --owner queue-lab /data
COPY --from=build /opt/queue-lab /opt/queue-lab
# Without a PostgreSQL URL, the SQLite file goes into /data. Mount a volume there to keep it.
ENV PATH=/opt/queue-lab/bin:$PATH QUEUE_LAB_DATABASE=/data QUEUE_LAB_LOG_FORMAT=json
USER 10001
EXPOSE 8000
# The empty ProxyHandler ignores http_proxy, which Docker can set in every container.
HEALTHCHECK --interval=10s --timeout=5s --start-period=20s \
    CMD ["python", "-c", "from urllib.request import ProxyHandler, build_opener; build_opener(ProxyHandler({})).open('http://127.0.0.1:8000/readyz')"]
CMD ["gunicorn", "--config", "python:webapp.gunicorn_config", "--bind", "0.0.0.0:8000", "--access-logfile", "-"]
