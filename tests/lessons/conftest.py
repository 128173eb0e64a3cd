from contextlib import closing

import pytest


@pytest.fixture(params=["coroutine", "generator", "async generator"])
def unstarted(request):
    """Return the result of calling a function whose body doesn't run until it is awaited or iterated."""

    async def coroutine():
        pass

    def generator():
        yield

    async def async_generator():
        yield

    with closing(coroutine()) as awaitable:
        yield {"coroutine": awaitable, "generator": generator(), "async generator": async_generator()}[request.param]


@pytest.fixture(params=["returns None", "raises"])
def unprintable_error(request):
    """Return an ApiError on which both `str` and `repr` fail."""

    class ApiError(Exception):
        def __str__(self):
            if request.param == "raises":
                raise KeyError("message")

        __repr__ = __str__

    return ApiError()
