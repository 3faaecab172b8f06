import pytest

from tests.store.fast_paths.comparison import Comparison


@pytest.fixture
async def comparison(database):
    async with database.dedicated_connection() as connection:
        comparison = await Comparison.on(connection)
        async with comparison.rolled_back():
            yield comparison
