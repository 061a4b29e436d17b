import pytest
from lanternist import Lanternist
from lanternist.testing import Options, start
from lanternist.testing.django import position

from shop.models import Brand


@pytest.mark.django_db
@pytest.mark.parametrize("number", range(5))
def test_sees_only_own_rows(lanternist: Lanternist, worker_id: str, number: int) -> None:
    brands, name = lanternist.view("brand"), f"{worker_id} {number}"
    assert list(brands.search_all()) == []
    Brand.objects.create(name=name)
    lanternist.wrote(position())
    assert [hit["document"] for hit in brands.search_all()] == [{"name": name}]


@pytest.mark.django_db
def test_without_commit() -> None:
    with pytest.raises(RuntimeError, match="only committed rows"):
        position()


def test_failed_start() -> None:
    with pytest.raises(RuntimeError, match="absent.yaml: no such file"), start(Options(args=["-c", "absent.yaml"])):
        pass
